#include "ctl/reaching/member_events.hpp"

#include <algorithm>
#include <fmt/format.h>

#include "ctl/showing/output.hpp"
#include "model/event_book.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/timestamp.hpp"
#include "settings/history.hpp"

namespace matriarch::ctl {
namespace {

constexpr std::size_t kLongestStory = 20'000;

std::optional<model::WallTime> moment_of(const MemberEvent& event) { return model::parse_timestamp(event.at); }

MemberEvent event_of_member(const std::string& member, const model::RecordedEvent& event) {
  return {model::format_timestamp(event.at), member, event.kind, event.id, event.details};
}

MemberEvent original_of(MemberEvent event) {
  const auto original = event.kind == model::kRelayed ? model::read_event(event.details) : std::nullopt;
  return original ? event_of_member(cell_at(event.details, "member"), *original) : event;
}

}  // namespace

std::optional<std::vector<MemberEvent>> read_events(const std::string& body, const std::string& member) {
  const auto document = model::read_json(body);
  if (!document || !document->is_array()) return std::nullopt;
  std::vector<MemberEvent> events;
  for (const auto& row : document->get_array()) {
    if (!row.is_object()) continue;
    const auto& object = row.get_object();
    events.push_back({cell_at(object, "at"), member, cell_at(object, "kind"),
                      model::field_at<std::uint64_t>(object, "id"), model::object_at(object, "details")});
  }
  return events;
}

std::vector<MemberEvent> fetch_events(Context& context, const model::Cluster& cluster, std::map<std::string, std::uint64_t>& after, std::size_t last) {
  std::vector<std::string> names;
  std::vector<Call> calls;
  for (const auto& [name, member] : cluster.members) {
    if (member.api_url.empty()) continue;
    names.push_back(name.text);
    const auto query = last > 0 ? fmt::format("last={}", last) : fmt::format("after={}", after.contains(name.text) ? after[name.text] : 0);
    calls.push_back({.api_url = member.api_url, .endpoint = "matriarch/events?" + query, .timeout = kProbe});
  }
  const auto answers = context.call_all(std::move(calls));
  std::vector<MemberEvent> events;
  for (std::size_t i = 0; i < names.size(); ++i) {
    auto told = answers[i] && answers[i]->status == 200 ? read_events(answers[i]->body, names[i]) : std::nullopt;
    if (answers[i]) after.emplace(names[i], 0);
    if (!told) continue;  // not a Matriarch, or gone
    for (MemberEvent& event : *told) {
      after[names[i]] = std::max(after[names[i]], event.id);
      events.push_back(std::move(event));
    }
  }
  std::ranges::stable_sort(events, {}, moment_of);
  return events;
}

std::vector<MemberEvent> EventStory::read_on(Context& context, const HistorySources& sources, std::size_t last) {
  auto events = fetch_events(context, sources.cluster, after_, last);
  if (const std::string& own = context.settings().name.text; !sources.directory.empty() && !after_.contains(own)) {
    for (const auto& event : sources.read(settings::kEventsFile)) {
      events.push_back(event_of_member(own, event));
      after_[own] = event.id;
    }
  }
  if (events.empty()) return {};
  const auto key_of = [](const MemberEvent& event) { return fmt::format("{} {} {}", event.member, event.id, event.at); };
  std::set<std::string> known, fresh;
  for (const auto& event : told_) known.insert(key_of(event));
  for (auto& event : events) {
    MemberEvent original = original_of(std::move(event));
    if (!known.contains(key_of(original)) && fresh.insert(key_of(original)).second) told_.push_back(std::move(original));
  }
  std::ranges::stable_sort(told_, {}, moment_of);
  put_into_words(told_);
  events.clear();
  std::ranges::copy_if(told_, std::back_inserter(events), [&](const MemberEvent& event) { return fresh.contains(key_of(event)); });
  if (told_.size() > kLongestStory) told_.erase(told_.begin(), told_.end() - kLongestStory);
  return events;
}

std::vector<std::string> EventStory::silent_members(const model::Cluster& cluster) const {
  std::vector<std::string> names;
  for (const auto& [name, member] : cluster.members) {
    if (!after_.contains(name.text)) names.push_back(name.text);
  }
  return names;
}

}  // namespace matriarch::ctl
