#include "ctl/showing/event_text.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "checks/words.hpp"
#include "ctl/showing/output.hpp"
#include "model/authorship.hpp"
#include "model/json_fields.hpp"
#include "model/timestamp.hpp"
#include "model/visible_text.hpp"

namespace matriarch::ctl {
namespace {

enum class ShownIn { kStatus, kAudit, kBoth, kEventsOnly };

// In a sentence {name} is a detail, and {*} all the others. A part in [brackets] is left out if it lacks a detail.
struct EventRow {
  std::string_view kind, severity, sentence;
  ShownIn shown = ShownIn::kStatus;
};

constexpr EventRow kEventRows[] = {
    {"promoted", "info", "became primary[ in place of {replaces}][: {cause}][. The failover took {after}]"},
    {"commits_lost", "error", "was promoted at {lsn}, losing at least {bytes} bytes of WAL[ that {from} had written]"},
    {"finding_ended", "info", "cleared the alert {finding}, because its cause is gone", ShownIn::kEventsOnly},
    {"takeover_called_off", "warning",
     "cancelled a fast failover because {primary} is alive (false alarm); the timeout is now {patience_ms} ms"},
    {"fence_command_failed", "error", "could not fence {primary}: {reason}"},
    {"leading", "info", "became the leader[ in place of {replaces}][: {cause}]"},
    {"stepping_down", "warning", "is stepping down: {cause}", ShownIn::kEventsOnly},
    {"demoted", "info", "is no longer primary"},
    {"promotion_failed", "error", "released the lease after {attempts} failed promotions"},
    {"gave_way", "error", "is handing over to a standby: {reason}"},
    {"request_refused", "warning", "refused a {action}: {reasons}"},
    {"standby_slow", "warning",
     "prefers another synchronous standby, because {standby} needs at least {seconds} s to replay its WAL"},
    {"schedule_missed", "warning", "missed the {action} that was scheduled for {at}"},
    {"unprotected", "warning", "has no synchronous standby"},
    {"protected", "info", "has a synchronous standby"},
    {"paused", "warning", "saw that automatic failover was paused[ by {by}][ until {until}][: {reason}]"},
    {"resumed", "info", "saw that the cluster was resumed: automatic failover is on again"},
    {"maintenance_began", "info", "saw that {name} was put into maintenance[ by {by}][ until {until}][: {reason}]"},
    {"maintenance_ended", "info", "saw that {name} left maintenance"},

    {"member_lost", "warning", "saw that {name} disappeared from the store[, last seen at {last_seen}]"},
    {"member_back", "info", "saw that {name} is back"},
    {"agent_started", "info", "started its agent, version {version}", ShownIn::kEventsOnly},
    {"agent_stopping", "info", "is stopping its agent: {reason}", ShownIn::kEventsOnly},
    {"process_ended", "error", "restarted its {process}, which had exited: {reason}"},
    {"restarted", "info", "restarted PostgreSQL"},
    {"postgres_died", "error", "found that PostgreSQL had exited unexpectedly"},
    {"process_crashed", "error", "found that a PostgreSQL process had crashed, which terminates all sessions"},
    {"postgres_said", "error", "found in PostgreSQL's log: {reason}"},
    {"start_failed", "error", "could not start PostgreSQL: {reason}"},
    {"small_buffers", "warning",
     "started PostgreSQL with shared_buffers=128MB, because the derived value failed: {reason}"},
    {"unresponsive", "error", "is stopping PostgreSQL: {reason}"},
    {"disk_stalled", "error", "is stopping PostgreSQL because of a disk fault: {reason}"},
    {"trouble", "error", "is unfit to serve: {reason}"},
    {"trouble_over", "info", "has recovered from this fault: {reason}"},
    {"disk_trouble", "error", "has a disk fault: {reason}"},
    {"disk_sound", "info", "has a working disk again"},
    {"sessions_ended", "warning", "terminated sessions ({sessions}): {reason}"},

    {"copied", "info", "finished a base backup[ from {from}]"},
    {"copy_failed", "error", "could not take a base backup[ from {from}]: {reason}"},
    {"rewound", "info", "was rewound from {from}"},
    {"wal_kept", "info", "saved the WAL that the rewind discarded, starting at {from}, in {directory} ({files} files)"},
    {"rewind_failed", "error", "could not rewind[ from {from}]: {reason}"},
    {"receives_nothing", "warning", "is receiving no WAL: {reason}"},
    {"slot_copy_failed", "warning", "could not copy logical slots: {reason}"},
    {"consumer_ahead", "error",
     "cannot continue from the position where the consumer of slot {slot} reconnected[ ({came_from})]: the consumer "
     "must be resynchronized"},
    {"slot_lost", "error", "lost slot {slot}: {reason}"},
    {"slot_dropped", "warning", "no longer has slot {slot}: {reason}"},
    {"slot_made", "warning", "created slot {slot}: its consumer will receive no changes from before {lsn}"},
    {"archive_trouble", "warning", "has a problem with the WAL archive: {reason}"},
    {"archive_given_up", "warning", "stopped reading the archive at {lsn}: {reason}"},
    {"clients_held", "info", "paused the clients of {pooler} for {held_ms} ms"},
    {"pooler_trouble", "warning", "has a problem with {pooler}: {reason}"},

    {"setting_refused", "error", "has a setting that PostgreSQL rejects: {reason}"},
    {"override_removed", "warning", "reverted ALTER SYSTEM for {settings}: {reason}"},
    {"hba_overwritten", "warning", "rewrote pg_hba.conf, dropping {lines} of its rules; the old file is {copy}"},
    {"reload_refused", "error", "refused a reload: {reason}"},
    {"store_moved", "info", "switched to the cluster's new store, {to}"},
    {"operation_taken_over", "warning", "resumed {operation}, because its coordinator {from} stopped responding"},
    {"operation_step", "info", "is running {operation}: {what}"},
    {"operation_ended", "info", "finished {operation}: {outcome}"},
    {"operation_failed", "error", "could not complete {operation}: {outcome}"},
    {"reload_incomplete", "warning", "applied a reload only partially: {reason}"},

    {"config_changed", "info", "applied a new configuration: {*}", ShownIn::kBoth},
    {"config_edited", "info", "recorded that {by} changed the configuration", ShownIn::kAudit},
    {"handover_requested", "info",
     "received a {action} request from {by}[, to {candidate}][, scheduled for {scheduled_at}]", ShownIn::kAudit},
    {"node_admitted", "info", "admitted {name} at {address} to the cluster", ShownIn::kBoth},
    {"api_request", "info", "received {request} from {actor} ({*})", ShownIn::kAudit},
};

// For a kind of event that a later version has added.
constexpr EventRow kUnknownEvent{"", "info", "reports {kind}[: {*}]"};

const EventRow& row_of_event(const MemberEvent& event) {
  const auto* row = std::ranges::find(kEventRows, event.kind, &EventRow::kind);
  return row == std::end(kEventRows) ? kUnknownEvent : *row;
}

// The text for {name}. The detail is taken out of `details`, so that {*} does not repeat it.
std::string take_detail(std::string_view name, boost::json::object& details) {
  std::vector<std::string> parts;
  const auto* value = details.if_contains(name);
  if (name == "*") {
    for (const auto& detail : details)
      parts.push_back(fmt::format("{}={}", std::string_view(detail.key()), cell_text(detail.value())));
  } else if (value != nullptr && value->is_array()) {
    std::ranges::transform(value->get_array(), std::back_inserter(parts), cell_text);
  } else {
    parts.push_back(checks::with_plain_times(cell_at(details, name)));
  }
  details.stable_erase(name);
  return fmt::format("{}", fmt::join(parts, name == "*" ? " " : "; "));
}

std::string fill_sentence(std::string_view sentence, boost::json::object details) {
  std::string text;
  std::size_t bracket = 0;
  bool is_complete = true;
  for (std::size_t i = 0; i < sentence.size(); ++i) {
    if (sentence[i] == '[') {
      bracket = text.size();
      is_complete = true;
    } else if (sentence[i] == ']') {
      if (!is_complete) text.resize(bracket);
    } else if (sentence[i] == '{') {
      const std::size_t end = sentence.find('}', i);
      const std::string detail = take_detail(sentence.substr(i + 1, end - i - 1), details);
      is_complete = is_complete && !detail.empty();
      text += detail;
      i = end;
    } else {
      text += sentence[i];
    }
  }
  return model::on_one_line(text);
}

// ---- causes: the new primary knows only that the lease was free ----------------------------------------------------

constexpr std::chrono::seconds kClockSkew{5};
constexpr std::chrono::minutes kLongestHandover{15};

bool takes_the_lead(const MemberEvent& event) {
  return event.kind == "promoted" || event.kind == "leading";
}
model::WallTime time_of_event(const MemberEvent& event) {
  return model::parse_timestamp(event.at).value_or(model::WallTime());
}

// Who asked for this change of primary: the last request since the change before it. Without one, a request shortly
// after it counts, because that member's clock may be ahead.
std::string who_requested(const std::vector<MemberEvent>& events, const MemberEvent& change) {
  const auto changed_at = time_of_event(change);
  std::string by;
  for (const auto& event : events) {
    if (&event == &change && !by.empty()) break;
    if (takes_the_lead(event) && !cell_at(event.details, "replaces").empty()) by.clear();
    if (event.kind != "handover_requested") continue;
    const auto due = model::parse_timestamp(cell_at(event.details, "scheduled_at")).value_or(time_of_event(event));
    if (due < changed_at - kLongestHandover || due > changed_at + kClockSkew) continue;
    by = cell_at(event.details, "by");
    if (&event > &change) break;
  }
  return by;
}

// The cause that the former primary gave for stepping down. If it was fenced after the change, that is an effect, not a
// cause.
std::string why_it_left(const std::vector<MemberEvent>& events, const MemberEvent& change, const std::string& former) {
  std::string cause;
  for (const auto& event : events) {
    if (event.member != former || !(takes_the_lead(event) || event.kind == "stepping_down")) continue;
    const bool is_later = &event > &change;
    if (is_later && (takes_the_lead(event) || !cause.empty() || cell_at(event.details, "fenced") == cell_text(true) ||
                     time_of_event(event) > time_of_event(change) + kClockSkew))
      break;
    cause = takes_the_lead(event) ? "" : cell_at(event.details, "cause");
  }
  return cause;
}

// The duration of a fast failover, from the old primary's last reply. It is not known for other promotions.
std::optional<model::Milliseconds> time_of_takeover(const MemberEvent& event) {
  if (cell_at(event.details, "because") != "take-over" || !event.details.contains("seal_ms")) return std::nullopt;
  model::Milliseconds sum{0};
  for (const char* phase : {"seal_ms", "grace_ms", "cut_ms", "votes_ms", "store_ms", "promotion_ms"})
    sum += model::Milliseconds(model::field_at<std::int64_t>(event.details, phase));
  return sum;
}

void find_cause(const std::vector<MemberEvent>& events, MemberEvent& change) {
  const std::string former = cell_at(change.details, "replaces"), because = cell_at(change.details, "because");
  if (former.empty() && change.kind == "leading") return;
  if (const std::string by = who_requested(events, change);
      because == "switchover" || because == "failover" || (change.kind == "leading" && !by.empty())) {
    change.details["cause"] =
        (because == "failover" ? "manual failover" : "switchover") + (by.empty() ? "" : " by " + by);
    return;
  }
  change.severity = "warning";
  // After a fast failover the former primary may say that it stepped down because it lost the store. That is not the
  // cause: the standbys did not wait for it.
  const bool was_fenced = because == "take-over" || because == "fence_command";
  if (const std::string cause = why_it_left(events, change, former); !cause.empty() && !was_fenced) {
    change.details["cause"] = fmt::format("{} stepped down because {}", former, cause);
  } else if (former.empty() || former == change.member) {
    change.details["cause"] = "the cluster had no primary";
  } else {
    change.details["cause"] =
        fmt::format("the host of {} became unreachable{}", former, was_fenced ? ", and it was fenced" : "");
  }
}

}  // namespace

void put_into_words(std::vector<MemberEvent>& events) {
  for (MemberEvent& event : events) {
    if (!event.text.empty()) continue;
    const EventRow& row = row_of_event(event);
    event.severity = row.severity;
    if (takes_the_lead(event)) find_cause(events, event);
    boost::json::object details = event.details;
    if (cell_at(details, "replaces") == event.member) details.erase("replaces");
    if (const auto took = time_of_takeover(event)) details["after"] = checks::seconds_text(*took);
    if (row.kind.empty()) details["kind"] = event.kind;
    if (event.kind == "api_request") {
      details["actor"] = model::author_of(event.details);
      if (!cell_at(details, "status").starts_with('2')) event.severity = "warning";
    }
    event.text = fill_sentence(row.sentence, std::move(details));
  }
}

bool is_audit(const MemberEvent& event) {
  const ShownIn shown = row_of_event(event).shown;
  return shown == ShownIn::kAudit || shown == ShownIn::kBoth;
}

bool is_notable(const MemberEvent& event) {
  const ShownIn shown = row_of_event(event).shown;
  return shown == ShownIn::kStatus || shown == ShownIn::kBoth;
}

boost::json::object event_json(const MemberEvent& event) {
  return {{"at", event.at},     {"member", event.member},  {"kind", event.kind}, {"severity", event.severity},
          {"text", event.text}, {"details", event.details}};
}

}  // namespace matriarch::ctl
