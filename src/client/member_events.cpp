#include "client/member_events.hpp"

#include <algorithm>
#include <fmt/format.h>

#include "model/event_book.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/public_events.hpp"
#include "model/timestamp.hpp"

namespace matriarch::client {

void sort_by_time(std::vector<MemberEvent>& events) {
  std::multimap<std::optional<model::WallTime>, MemberEvent> by_time;  // so each time is parsed once
  for (MemberEvent& event : events) by_time.emplace(model::parse_timestamp(event.at), std::move(event));
  events.clear();
  for (auto& [at, event] : by_time) events.push_back(std::move(event));
}

std::optional<std::vector<MemberEvent>> read_events(const std::string& body, const std::string& member) {
  auto document = model::read_json(body);
  if (!document || !document->is_array()) return std::nullopt;
  std::vector<MemberEvent> events;
  events.reserve(document->get_array().size());
  for (auto& row : document->get_array()) {
    if (!row.is_object()) continue;
    auto& object = row.get_object();
    auto* details = object["details"].if_object();
    events.push_back({model::text_at(object, "at"), member, model::text_at(object, "kind"),
                      model::field_at<std::uint64_t>(object, "id"), details != nullptr ? std::move(*details) : boost::json::object()});
  }
  return events;
}

std::vector<MemberEvent> fetch_events(Client& context, const model::Cluster& cluster, std::map<std::string, std::uint64_t>& after, std::size_t last,
                                      bool names_sessions) {
  std::vector<std::string> names;
  std::vector<Call> calls;
  for (const auto& [name, member] : cluster.members) {
    if (member.api_url.empty()) continue;
    names.push_back(name.text);
    const auto query = last > 0 ? fmt::format("last={}", last) : fmt::format("after={}", after.contains(name.text) ? after[name.text] : 0);
    calls.push_back({.api_url = member.api_url, .endpoint = "matriarch/events?" + query, .timeout = kProbe});
  }
  const auto answers = context.call_all(calls);
  std::vector<MemberEvent> events;
  for (std::size_t i = 0; i < names.size(); ++i) {
    auto told = answers[i] && answers[i]->status == 200 ? read_events(answers[i]->body, names[i]) : std::nullopt;
    if (answers[i]) after.emplace(names[i], 0);
    if (!told) continue;  // not a Matriarch, or gone
    if (names_sessions && std::ranges::any_of(*told, [](const MemberEvent& event) { return event.details.contains(model::kWithheld); })) {
      calls[i].with_login = true;
      if (const auto again = context.call(calls[i]); again && again->status == 200) told = read_events(again->body, names[i]).value_or(*told);
    }
    for (MemberEvent& event : *told) {
      after[names[i]] = std::max(after[names[i]], event.id);
      events.push_back(std::move(event));
    }
  }
  sort_by_time(events);
  return events;
}

}  // namespace matriarch::client
