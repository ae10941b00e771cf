#include "node/requests/mode_events.hpp"

#include "model/json_fields.hpp"
#include "model/member_view.hpp"

namespace matriarch::node {
namespace {

const boost::json::object& own_section(const boost::json::object& document, std::string_view key) {
  return model::object_at(model::object_at(document, "matriarch"), key);
}

boost::json::object details_of_note(model::JsonFields note) {
  boost::json::object details;
  for (const char* key : {"by", "until", "reason"}) details[key] = model::text_at(note, key);
  return details;
}

}  // namespace

void record_changes_of_mode(const boost::json::object& before, const boost::json::object& after,
                            ports::Journal& journal) {
  const bool was_paused = model::modes_of(before).paused, is_paused = model::modes_of(after).paused;
  if (is_paused && !was_paused) journal.event("paused", details_of_note(own_section(after, "pause")));
  if (was_paused && !is_paused) journal.event("resumed", {});

  const auto &earlier = own_section(before, "maintenance"), &present = own_section(after, "maintenance");
  for (const auto& member : present) {
    if (earlier.contains(member.key())) continue;
    boost::json::object details = details_of_note(member.value());
    details["name"] = member.key();
    journal.event("maintenance_began", std::move(details));
  }
  for (const auto& member : earlier) {
    if (!present.contains(member.key())) journal.event("maintenance_ended", {{"name", member.key()}});
  }
}

}  // namespace matriarch::node
