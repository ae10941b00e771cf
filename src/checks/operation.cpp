#include "checks/operation.hpp"

#include <fmt/format.h>

#include "model/json_fields.hpp"
#include "model/shell_word.hpp"
#include "model/timestamp.hpp"

namespace matriarch::checks {
namespace {

namespace json = boost::json;
using model::field_at;
using model::text_at;
using OperationState = OperationNote::State;

constexpr std::array kStatesOfOperation{"", "running", "waits", "stopped", "ended"};

// A record of format 1, of release 0.2.0, has no "state", which is then derived from its other keys.
OperationState state_of_record(const json::object& record) {
  if (record.empty()) return OperationState::kNone;
  const auto* const named = std::ranges::find(kStatesOfOperation, text_at(record, "state"));
  if (named != kStatesOfOperation.begin() && named != kStatesOfOperation.end())
    return static_cast<OperationState>(named - kStatesOfOperation.begin());
  if (!record.contains("stopped")) return OperationState::kRunning;
  return record.contains("way_back") ? OperationState::kWaits : OperationState::kStopped;
}

Steps decisions_about_missing(const OperationNote& note) {
  const std::string& name = note.missing.front();
  Steps steps{{fmt::format("start {}", fmt::join(note.missing, ", ")), note.kind + " then continues automatically"}};
  // Without the primary, only a rollback is possible.
  const bool goes_on = name != note.primary || note.goes_back;
  const std::string without =
      fmt::format("{{matriarch}} {} --without {}", goes_on ? note.command : note.way_back, model::shell_word(name));
  steps.push_back(goes_on || !note.way_back.empty()
                      ? Step::command(without)
                      : Step{"see /usr/share/doc/matriarch/reference/long-running-operations.md"});
  steps.back().remark = "if that member is permanently lost";
  return steps;
}

}  // namespace

OperationNote read_operation(const json::object& record) {
  OperationNote note{.state = state_of_record(record),
                     .kind = text_at(record, "kind"),
                     .says = text_at(record, "says"),
                     .driver = text_at(record, "host"),
                     .steps = field_at<std::vector<std::string>>(record, "steps"),
                     .number = field_at<std::uint32_t>(record, "number"),
                     .seconds_left = field_at<std::uint32_t>(record, "seconds_left"),
                     .beat_at = model::parse_timestamp(text_at(record, "beat_at")),
                     .stopped = text_at(record, "stopped"),
                     .missing = field_at<std::vector<std::string>>(record, "missing"),
                     .primary = text_at(record, "primary"),
                     .kept_back = text_at(record, "keep_back"),
                     .command = text_at(record, "command"),
                     .way_back = text_at(record, "way_back"),
                     .offers = field_at<std::map<std::string, std::string>>(record, "offers"),
                     .stalled = text_at(record, "stalled"),
                     .strays = text_at(record, "strays"),
                     .shut = text_at(record, "shut"),
                     .goes_back = text_at(record, "way").starts_with("back"),
                     .needs_command = record.contains("needs_command") || !record.contains("format"),
                     .was_seen = record.contains("was_seen"),
                     .is_dry_run = record.contains("is_dry_run"),
                     .has_members = record.contains("members")};
  if (record.contains("began"))
    note.began = model::WallTime(std::chrono::seconds(field_at<std::uint32_t>(record, "began")));
  const json::object& progress = model::object_at(record, "progress");
  for (const auto& entry : progress)
    note.progress.push_back(fmt::format("{}: {}", std::string(entry.key()), text_at(progress, entry.key())));
  return note;
}

bool OperationNote::lacks_driver(model::WallTime now) const {
  return state == State::kRunning && beat_at <= now - std::chrono::seconds(15);
}

std::string position_text(const OperationNote& note) {
  if (note.state == OperationState::kEnded && note.is_dry_run)
    return fmt::format("a dry run of {} found {}", note.kind,
                       note.stopped.empty() ? "no obstacles" : "an obstacle: " + note.stopped);
  if (note.state == OperationState::kEnded)
    return !note.stopped.empty() ? fmt::format("{} failed: {}", note.kind, note.stopped)
                                 : note.kind + (note.goes_back ? " was rolled back" : " succeeded");
  if (!note.offers.empty()) return fmt::format("{} is waiting for your command: {}", note.kind, note.says);
  const std::string number =
      note.steps.size() > 1 && note.number > 0 ? fmt::format(" (step {}/{})", note.number, note.steps.size()) : "";
  return fmt::format("{} {}{}: {}", note.kind, note.goes_back ? "is rolling back" : "is in progress", number,
                     note.says);
}

std::vector<std::string> detail_lines(const OperationNote& note, model::WallTime now) {
  if (note.state != OperationState::kRunning || note.lacks_driver(now)) return {};
  std::vector<std::string> lines = note.progress;
  const std::string left = note.seconds_left == 0 ? ""
                           : note.seconds_left < 120
                               ? fmt::format("; about {} s left in this step", note.seconds_left)
                               : fmt::format("; about {} min left in this step", note.seconds_left / 60);
  if (!note.driver.empty()) lines.push_back(fmt::format("coordinator: {}{}", note.driver, left));
  return lines;
}

Steps decisions_in(const OperationNote& note, model::WallTime now) {
  if (note.state == OperationState::kRunning && !note.lacks_driver(now)) {
    if (!note.missing.empty()) return decisions_about_missing(note);
    Steps offers;
    for (const auto& [command, effect] : note.offers) offers.push_back(Step::command("{matriarch} " + command, effect));
    // List the command that continues the operation before the one that rolls it back.
    std::ranges::reverse(offers);
    if (!offers.empty()) return offers;
    return {Step::command(note.stopped.empty() ? "{matriarch} operation follow" : "{matriarch} why",
                          "the operation continues automatically")};
  }
  Steps steps{Step::command("{matriarch} " + note.command, "resumes the operation")};
  if (!note.way_back.empty())
    steps.push_back(Step::command("{matriarch} " + note.way_back, "rolls the operation back"));
  for (const std::string& name : note.missing)
    steps.push_back(Step::command(fmt::format("{{matriarch}} {} --without {}", note.command, model::shell_word(name)),
                                  "if that member has lost its data"));
  return steps;
}

json::object to_json(const OperationNote& note) {
  const auto or_null = [](const std::string& text) { return text.empty() ? json::value() : json::value(text); };
  return {{"kind", note.kind},
          {"state", kStatesOfOperation.at(static_cast<std::size_t>(note.state))},
          {"text", position_text(note)},
          {"goes_back", note.goes_back},
          {"steps", json::value_from(note.steps)},
          {"step", note.number},
          {"progress", json::value_from(note.progress)},
          {"seconds_left", note.seconds_left > 0 ? json::value(note.seconds_left) : json::value()},
          {"began", or_null(note.began ? model::format_timestamp(*note.began) : "")},
          {"driver", or_null(note.driver)},
          {"stopped", or_null(note.stopped)},
          {"missing", json::value_from(note.missing)},
          {"offers", json::value_from(note.offers)},
          {"has_way_back", !note.way_back.empty()}};
}

}  // namespace matriarch::checks
