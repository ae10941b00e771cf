#include "model/public_events.hpp"

#include "model/harmless_settings.hpp"
#include "model/json_fields.hpp"

namespace matriarch::model {

RecordedEvent public_part_of(RecordedEvent event) {
  const auto withhold = [&](const char* detail, const char* instead) {
    if (!event.details.contains(detail)) return;
    event.details[detail] = instead;
    event.details[kWithheld] = true;
  };
  if (event.kind == "sessions_ended") withhold("sessions", "run `matriarch events` to see the sessions");
  if (event.kind == "api_request" && text_at(event.details, "request").contains("/matriarch/activity/end"))
    withhold("answer", "run `matriarch events --audit` to see the session");
  return event;
}

RecordedEvent with_present_masks(RecordedEvent event) {
  if (event.kind != "config_changed") return event;
  for (auto& change : event.details) {
    const std::string text = text_at(event.details, change.key());  // "OLD -> NEW"
    if (is_harmless_setting(change.key())) continue;
    const auto shown = [](std::string_view value) {
      return std::string(value == "(none)" || value == "true" || value == "false" ? value : "***");
    };
    constexpr std::string_view kArrow = " -> ";
    const std::size_t arrow = text.find(kArrow);
    change.value() = arrow == std::string::npos ? shown(text)
                                                : shown(text.substr(0, arrow)) + std::string(kArrow) +
                                                      shown(text.substr(arrow + kArrow.size()));
  }
  return event;
}

}  // namespace matriarch::model
