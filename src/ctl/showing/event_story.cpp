#include "ctl/showing/event_story.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <unordered_set>

#include "ctl/showing/output.hpp"
#include "model/event_book.hpp"
#include "model/timestamp.hpp"
#include "settings/history.hpp"

namespace matriarch::ctl {
namespace {

constexpr std::size_t kLongestStory = 20'000;

MemberEvent event_of_member(const std::string& member, const model::RecordedEvent& event) {
  return {model::format_timestamp(event.at), member, event.kind, event.id, event.details};
}

MemberEvent original_of(MemberEvent event) {
  const auto original = event.kind == model::kRelayed ? model::read_event(event.details) : std::nullopt;
  return original ? event_of_member(cell_at(event.details, "member"), *original) : std::move(event);
}

}  // namespace

std::vector<MemberEvent> EventStory::read_on(Context& context, const client::HistorySources& sources,
                                             std::size_t last) {
  auto events = client::fetch_events(context, sources.cluster, after_, last, names_sessions_);
  if (const std::string& own = context.settings().name.text; !sources.directory.empty() && !after_.contains(own)) {
    for (const auto& event : sources.read(settings::kEventsFile)) {
      events.push_back(event_of_member(own, event));
      after_[own] = event.id;
    }
  }
  if (events.empty()) return {};
  const auto key_of = [](const MemberEvent& event) {
    return fmt::format("{} {} {}", event.member, event.id, event.at);
  };
  std::unordered_set<std::string> known;
  for (const auto& event : told_) known.insert(key_of(event));
  told_.reserve(told_.size() + events.size());
  for (auto& event : events) {
    MemberEvent original = original_of(std::move(event));
    if (known.insert(key_of(original)).second) told_.push_back(std::move(original));
  }
  client::sort_by_time(told_);
  std::vector<const MemberEvent*> fresh;
  for (const auto& event : told_) {
    if (event.text.empty()) fresh.push_back(&event);
  }
  put_into_words(told_);
  events.clear();
  for (const auto* event : fresh) events.push_back(*event);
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
