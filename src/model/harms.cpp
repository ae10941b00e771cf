#include "model/harms.hpp"

#include <boost/json.hpp>

#include "model/json_fields.hpp"
#include "model/timestamp.hpp"

namespace matriarch::model {
namespace {

constexpr std::size_t kMostHarms = 100;  // a tool may keep creating new slot names; members and lasting slots are few

// Returns nothing if the event raises no alert.
std::optional<Harm> harm_told_by(const RecordedEvent& event, const MemberName& witness) {
  if (event.kind == kSlotLost || event.kind == kSlotDropped || event.kind == kConsumerAhead)
    return Harm{event.kind, text_at(event.details, "slot")};
  if (event.kind == kHbaOverwritten && event.details.contains("by_hand")) return Harm{event.kind, witness.text};
  return std::nullopt;
}

}  // namespace

std::vector<Harm> harms_in(const boost::json::object& record) {
  std::vector<Harm> harms;
  for (const auto& entry : record) {
    const std::string_view key = entry.key();
    const auto colon = key.find(':');
    if (colon == std::string_view::npos || !entry.value().is_object()) continue;
    Harm& harm = harms.emplace_back(decode<Harm>(entry.value()));
    harm.check = key.substr(0, colon);
    harm.subject = key.substr(colon + 1);
  }
  return harms;
}

bool has_harm(const boost::json::object& record, const Harm& harm) {
  return record.contains(harm.key());
}

bool clear_harm(boost::json::object& record, const std::string& key) {
  return key.contains(':') && record.stable_erase(key) > 0;
}

std::optional<ChangeOfPrimary> last_change_in(const boost::json::object& record) {
  if (!value_at(record, "change").is_object()) return std::nullopt;
  const boost::json::object& change = object_at(record, "change");
  return ChangeOfPrimary{.how = text_at(change, "how"),
                         .to = text_at(change, "to"),
                         .timeline = {field_at<std::uint32_t>(change, "timeline")},
                         .may_have_lost = change.contains("may_have_lost"),
                         .lost_bytes = field_at<std::uint64_t>(change, "lost_bytes")};
}

bool belongs_on_record(const RecordedEvent& event) {
  return event.kind == "promoted" || event.kind == kFindingEnded || harm_told_by(event, {});
}

void put_on_record(boost::json::object& record, const RecordedEvent& event, const MemberName& witness) {
  if (event.kind == kFindingEnded) clear_harm(record, text_at(event.details, "finding"));
  if (event.kind == "promoted") {
    boost::json::object change{{"to", witness.text}};
    for (const char* key : {"how", "timeline", "may_have_lost", "lost_bytes"}) {
      if (const auto* value = event.details.if_contains(key)) change[key] = *value;
    }
    record["change"] = std::move(change);
  }
  const auto harm = harm_told_by(event, witness);
  if (!harm || (record.size() >= kMostHarms && harm->check == kSlotDropped)) return;
  boost::json::object details = event.details;
  details["at"] = format_timestamp(event.at);
  record[harm->key()] = std::move(details);
}

}  // namespace matriarch::model
