#include "ctl/showing/status_report.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <span>

#include "checks/consumers.hpp"
#include "checks/failover_time.hpp"
#include "checks/operation.hpp"
#include "checks/words.hpp"
#include "client/configuring/read_only.hpp"
#include "ctl/showing/output.hpp"
#include "ctl/showing/screen.hpp"
#include "ctl/showing/text_width.hpp"
#include "ctl/showing/ways_in.hpp"
#include "model/harms.hpp"
#include "model/json_fields.hpp"
#include "model/letter_case.hpp"
#include "model/secrets.hpp"
#include "model/timestamp.hpp"
#include "model/visible_text.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;

// `status` is one screen, however many slots a site has.
constexpr std::ptrdiff_t kMostAlike = 5, kMostConsumers = 3;

std::string postgres_text(const Facts& facts) {
  for (const auto& member : facts.members) {
    if (const auto number = member.live.server_version) {
      return number < 100000 ? fmt::format("{}.{}.{}", number / 10000, number / 100 % 100, number % 100) : fmt::format("{}.{}", number / 10000, number % 10000);
    }
  }
  return "?";
}

checks::OperationNote operation_of(const Facts& facts) { return checks::read_operation(facts.cluster.operation.document); }

std::vector<std::string> operation_lines(const Facts& facts) {
  const checks::OperationNote note = operation_of(facts);
  if (!note.is_under_way()) return {};
  std::vector<std::string> lines = checks::detail_lines(note, facts.at);
  lines.insert(lines.begin(), checks::position_text(note));
  return lines;
}

// When the present leader took over: its last line in the history.
std::optional<model::WallTime> leader_since(const Facts& facts) {
  if (!facts.cluster.leader || !facts.cluster.history || facts.cluster.history->lines.empty()) return std::nullopt;
  const auto& last = facts.cluster.history->lines.back();
  if (last.new_leader != facts.cluster.leader->name.text) return std::nullopt;
  return model::parse_timestamp(last.timestamp);
}

std::string age_text(model::WallTime since, model::WallTime now) {
  return duration_text(std::max(std::chrono::duration_cast<std::chrono::seconds>(now - since), std::chrono::seconds{0}));
}

std::string since_text(const Facts& facts) {
  const auto since = leader_since(facts);
  return since ? fmt::format(" since {} ({})", checks::time_text(*since), age_text(*since, facts.at)) : "";
}

std::string_view name_of_change(const std::string& how) {
  if (how == "switchover" || how == "stop") return "a planned change";
  if (how == "forced") return "a forced failover";
  return how == "failover" ? "a failover" : how == "restart" ? "a restart" : "a role change";
}

// Of the last hour, as the new primary has put it on record. Patroni and earlier versions do not.
std::string change_line(const Facts& facts) {
  const auto since = leader_since(facts);
  if (!since || *since < facts.at - std::chrono::hours(1)) return {};
  const std::string& primary = facts.cluster.history->lines.back().new_leader;
  auto change = model::last_change_in(facts.cluster.harms.document).value_or(model::ChangeOfPrimary());
  if (change.to != primary || change.timeline != facts.cluster.newest_timeline()) change = {};
  const std::string loss = change.lost_bytes > 0  ? fmt::format(", and lost at least {} of WAL", checks::bytes_text(change.lost_bytes))
                           : change.may_have_lost ? ", and may have lost the last commits"
                                                  : "";
  return fmt::format("{} {} ago {} {} the primary{}; `events` shows the cause", name_of_change(change.how), age_text(*since, facts.at),
                     change.how == "restart" ? "left" : "made", primary, loss);
}

std::string head_line(const Facts& facts, const Judgement& judgement) {
  const auto timeline = facts.leader() ? facts.leader()->live.timeline : std::nullopt;
  const std::string who = facts.cluster.leader ? fmt::format("{} {}{}", model::modes_of(facts.cluster).standby_cluster ? "standby leader" : "primary", facts.cluster.leader->name, since_text(facts))
                          : facts.store_answered() ? std::string("no leader")
                                                   : std::string("leader unknown");
  const std::string store = facts.store_answered() ? fmt::format("{} {} {} ms", facts.store_kind, facts.refused_writer() ? "rejects writes" : "ok", facts.store_milliseconds) : fmt::format("{} {}", facts.store_kind, facts.store_refuses ? "denies access" : "unreachable");
  return fmt::format("{}  {:<7}  {}   PostgreSQL {}   TL {}   {}\n", facts.cluster_name, to_text(judgement.verdict), who, postgres_text(facts),
                     timeline ? fmt::format("{}", *timeline) : "?", store);
}

std::string labelled(std::string_view label, const std::vector<std::string>& lines) {
  std::string text;
  for (std::size_t i = 0; i < lines.size(); ++i) text += fmt::format("  {:<9}{}\n", i == 0 ? label : "", model::on_one_line(lines[i]));
  return text;
}

std::string promise_lines(const checks::Statement& statement, const std::vector<std::string>& more = {}) {
  if (statement.text.empty()) return {};
  std::vector<std::string> lines{statement.text};
  lines.insert(lines.end(), statement.notes.begin(), statement.notes.end());
  lines.insert(lines.end(), more.begin(), more.end());
  return labelled(statement.promise->label, lines);
}

// What only the primary could tell is unknown for all of them at once: they share a line.
bool shares_a_line(const checks::Statement& statement, const std::vector<std::string>& more) {
  const bool is_optional = statement.promise->name != "commits" && statement.promise->name != "failover";
  const bool is_untold = statement.state == checks::PromiseState::kUnknown && is_optional && statement.checks.empty() && statement.notes.empty();
  return more.empty() && (statement.text.empty() || is_untold);
}

std::vector<std::string> unknown_lines(const Judgement& judgement) {
  constexpr std::size_t kMostNamed = 4;
  std::vector<std::string> lines;
  for (const auto& [member, text, names] : judgement.unknowns) {
    const std::string which = names.size() > kMostNamed ? fmt::format("{} checks", names.size()) : fmt::format("{}", fmt::join(names, ", "));
    lines.push_back(fmt::format("{}: {}{}{}", which, member, member.empty() ? "" : " ", text));
  }
  return lines;
}

// That is no trouble while another standby is ready to take over.
bool is_merely_asynchronous(const Candidate& candidate, const Judgement& judgement) {
  return judgement.failover_is_ready && std::ranges::all_of(candidate.gates, [](const auto& gate) { return gate.ok || gate.name == "sync"; });
}

std::string blocked_line(const Candidate& candidate) {
  std::string why;
  for (const auto& gate : candidate.gates) {
    if (!gate.ok) why += (why.empty() ? "" : "; ") + gate.says;
  }
  return fmt::format("{} cannot be promoted: {}", candidate.name, why);
}

std::string planned_at(const std::string& schedule, const Facts& facts) {
  const auto at = model::parse_timestamp(schedule);
  if (!at || *at <= facts.at) return checks::with_plain_times(schedule);
  return fmt::format("{} (in {})", checks::time_text(*at), duration_text(std::chrono::duration_cast<std::chrono::seconds>(*at - facts.at)));
}

std::vector<std::string> planned_lines(const Facts& facts) {
  std::vector<std::string> lines;
  if (const auto& order = facts.cluster.failover; order && order->scheduled_at) {
    lines.push_back(fmt::format("switchover{} at {}", order->target().empty() ? "" : " to " + order->target(), planned_at(order->schedule, facts)));
  }
  for (const auto& member : facts.members) {
    const auto& restart = model::value_at(member.stored.data, "scheduled_restart");
    if (!restart.is_object()) continue;
    lines.push_back(
        fmt::format("restart of {} at {}", member.name, planned_at(model::text_at(restart, "schedule"), facts)));
  }
  return lines;
}

std::string role_text(const Facts& facts, const MemberFacts& member) {
  if (!facts.store_answered() && facts.leads(member)) return "primary";
  if (!facts.store_answered() && !member.live.there) return "?";
  switch (member.view.role) {
    case model::MemberRole::kLeader: return "primary";
    case model::MemberRole::kStandbyLeader: return "leader";
    case model::MemberRole::kSyncStandby: return "sync";
    case model::MemberRole::kQuorumStandby: return "quorum";
    case model::MemberRole::kReplica: return "standby";
  }
  return "standby";
}

std::string state_text(const MemberFacts& member) {
  if (!member.live.there) return "unreachable";
  if (member.live.needs_copy) return "diverged";
  return member.live.replication_state.empty() ? member.live.state : member.live.replication_state;
}

// What its reports cost the primary now, and at most.
std::string read_only_note(const MemberFacts& member, model::Milliseconds longest_report) {
  const auto& census = member.live.inventory.census;
  const std::chrono::seconds oldest(census && census->load ? census->load->oldest_transaction_seconds : 0);
  if (oldest.count() == 0) return "read-only";
  return fmt::format("read-only, has held back vacuum for {} (limit {})", duration_text(oldest), duration_text(std::chrono::ceil<std::chrono::seconds>(longest_report)));
}

std::string notes_of(const Facts& facts, const MemberFacts& member, const Judgement& judgement) {
  std::string notes;
  const auto add = [&](const std::string& note) { notes += (notes.empty() ? "" : ", ") + note; };
  if (!member.live.there) add(member.live.error);
  const auto candidate = std::ranges::find(judgement.candidates, member.name, &Candidate::name);
  if (candidate != judgement.candidates.end() && !candidate->eligible() && is_merely_asynchronous(*candidate, judgement)) add("not next in line for failover");
  const auto read_only = client::has_taken_read_only(member.stored) ? client::read_only_members(facts.cluster) : decltype(model::DynamicSettings::read_only)();
  if (read_only.contains(member.stored.name)) add(read_only_note(member, read_only.at(member.stored.name)));
  else if (member.stored.tags.nofailover()) add("nofailover");
  if (const auto takes = replay_time_of(member.live); takes >= std::chrono::seconds(1)) add(checks::rough_time_text(takes) + " to replay");
  if (const auto& warmth = member.live.warmth; warmth && warmth->working_set_bytes > 0) add(fmt::format("cache {}% warm", warmth->percent()));
  if (member.live.pending_restart) add("pending restart");
  if (const auto upstream = member.stored.tags.replicatefrom()) add("replicates from " + upstream->text);
  if (const auto& task = model::object_at(member.live.own, "task"); !task.empty()) {
    add(cell_at(task, "kind") + (cell_at(task, "progress").empty() ? "" : ": " + cell_at(task, "progress")));
  }
  if (member.live.there && !member.live.is_matriarch) add("Patroni " + member.live.version);
  return notes;
}

std::string behind_text(const Facts& facts, const MemberFacts& member, const Judgement& judgement) {
  if (facts.leads(member)) return "-";
  const auto found = std::find_if(judgement.candidates.begin(), judgement.candidates.end(), [&](const Candidate& candidate) { return candidate.name == member.name; });
  return found != judgement.candidates.end() && found->loss_bytes ? checks::bytes_text(*found->loss_bytes) : "?";
}

// Until an agent has put the loss on record, the time is that of the roster's last renewal: up to ten minutes too early.
bool is_loss_unrecorded(const Facts& facts, const std::string& name) {
  const auto entry = facts.cluster.roster.entries.find(model::MemberName(name));
  return entry != facts.cluster.roster.entries.end() && entry->second.state == model::RosterEntry::State::kPresent;
}

std::string lost_note(const checks::LostMember& member, const Facts& facts) {
  const model::WallTime now = facts.at;
  if (is_loss_unrecorded(facts, member.name)) return last_seen_text(member) + " or later";
  if (!member.last_seen || *member.last_seen > now) return last_seen_text(member);
  return fmt::format("{} ({} ago)", last_seen_text(member), duration_text(std::chrono::duration_cast<std::chrono::seconds>(now - *member.last_seen)));
}

std::string member_rows(const Facts& facts, const Judgement& judgement) {
  std::vector<std::vector<std::string>> rows{{"MEMBER", "ROLE", "STATE", "BEHIND", "NOTES"}};
  for (const auto& member : facts.members) rows.push_back({member.name, role_text(facts, member), state_text(member), behind_text(facts, member, judgement), notes_of(facts, member, judgement)});
  for (const auto& member : facts.lost) {
    const auto stray = std::ranges::find(facts.strays, member.name, &MemberFacts::name);
    if (stray == facts.strays.end()) rows.push_back({member.name, "-", "lost", "?", lost_note(member, facts)});
    else rows.push_back({member.name, stray->live.runs_as_primary() ? "primary" : "-", "lost", "?", "reachable, but not connected to this store: PostgreSQL is " + stray->live.state});
  }
  for (const auto& name : facts.held) rows.push_back({name, "-", "held", "-", operation_of(facts).kind.empty() ? "by an operation that has finished" : "by " + operation_of(facts).kind});
  std::sort(rows.begin() + 1, rows.end());
  for (auto& row : rows) {
    for (auto& cell : row) cell = model::on_one_line(cell);
  }
  std::vector<std::size_t> widths(rows[0].size());
  for (const auto& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], text_width(row[i]));
  }
  std::string text;
  for (const auto& row : rows) {
    std::string line = " ";
    for (std::size_t i = 0; i < row.size(); ++i) line += " " + pad(row[i], widths[i]) + " ";
    while (line.ends_with(' ')) line.pop_back();
    text += line + "\n";
  }
  return text;
}

std::string word_for(checks::Verdict verdict) { return model::lower(std::string(to_text(verdict))); }

// Under "next" for people, and under "steps" for programs.
void add_steps(const std::vector<checks::Advice>& all, json::object& document) {
  using Kind = checks::Advice::Kind;
  json::array texts, steps;
  for (const checks::Advice& advice : all) {
    const auto action_if = [&](Kind kind) { return or_null(advice.kind == kind ? advice.action : ""); };
    texts.emplace_back(advice.text());
    steps.push_back({{"host", or_null(advice.host)}, {"action", advice.action}, {"remark", or_null(advice.remark)},
                     {"command", action_if(Kind::kCommand)}, {"sql", action_if(Kind::kSql)}});
  }
  document["next"] = std::move(texts);
  document["steps"] = std::move(steps);
}

json::value lsn_or_null(model::Lsn lsn) { return lsn.known() ? json::value(model::format_lsn(lsn)) : json::value(nullptr); }

json::value in_seconds(model::Milliseconds time) { return std::chrono::duration<double>(time).count(); }

json::object member_json(const Facts& facts, const MemberFacts& member, const Judgement& judgement) {
  const auto& live = member.live;
  json::object row{{"name", member.name}, {"role", to_text(member.view.role)}, {"state", or_null(live.there ? state_text(member) : member.view.state)}};
  row["host"] = member.view.address ? json::value(member.view.address->host) : json::value(nullptr);
  row["port"] = member.view.address ? json::value(member.view.address->port) : json::value(nullptr);
  row["timeline"] = live.timeline ? json::value(*live.timeline) : json::value(nullptr);
  row["receive_lsn"] = lsn_or_null(live.received);
  row["replay_lsn"] = lsn_or_null(live.replayed);
  row["receive_lag_bytes"] = nullptr;
  row["replay_seconds"] = live.has_positions && live.in_recovery ? in_seconds(replay_time_of(live)) : json::value(nullptr);
  row["cache"] = live.warmth ? json::value(model::encode(*live.warmth)) : json::value(nullptr);
  row["live"] = live.there;
  row["lost"] = false;
  row["last_seen"] = live.there ? json::value(model::format_timestamp(facts.at)) : json::value(nullptr);
  row["error"] = or_null(live.error);
  row["pending_restart"] = live.pending_restart;
  row["tags"] = model::without_secrets_in(member.stored.tags.custom);
  row["server_version"] = live.server_version ? json::value(live.server_version) : json::value(nullptr);
  json::array gates;
  for (const auto& candidate : judgement.candidates) {
    if (candidate.name != member.name) continue;
    if (candidate.loss_bytes) row["receive_lag_bytes"] = *candidate.loss_bytes;
    for (const auto& gate : candidate.gates) gates.push_back({{"gate", gate.name}, {"ok", gate.ok}, {"text", gate.says}});
  }
  row["gates"] = std::move(gates);
  row["decision"] = model::value_at(live.own, "verdict");
  row["agent"] = !live.there ? json::value(nullptr) : json::value(live.is_matriarch ? "matriarch" : "patroni");
  row["agent_version"] = or_null(live.version);
  row["matriarch_version"] = or_null(member.stored.notes.matriarch_version);
  const auto load = live.inventory.census.value_or(model::Census()).load;
  row["load"] = load ? json::value(model::encode(*load)) : json::value(nullptr);
  row["disk_used_percent"] = live.disk_used > 0 ? json::value(live.disk_used) : json::value(nullptr);
  const auto margin = live.lease_margin;
  row["lease_margin_seconds"] = margin ? json::value(*margin) : json::value(nullptr);
  return row;
}

json::object lost_member_json(const Facts& facts, const checks::LostMember& lost, const Judgement& judgement) {
  json::object row = member_json(facts, {.name = lost.name, .view = {.state = "lost", .address = lost.address}}, judgement);
  row["lost"] = true;
  if (lost.last_seen && !is_loss_unrecorded(facts, lost.name)) row["last_seen"] = model::format_timestamp(*lost.last_seen);
  return row;
}

}  // namespace

std::string verdict_text(const Facts& facts, const Judgement& judgement, bool tells_of_service) {
  std::string text = head_line(facts, judgement);
  text += labelled("progress", operation_lines(facts));
  if (tells_of_service) text += promise_lines(judgement.promise("writes"));
  if (const std::string line = change_line(facts); tells_of_service && !line.empty()) text += labelled("changed", {line});
  std::vector<std::string> because;
  std::vector<checks::Advice> steps_shown, steps_left_out;
  std::map<std::pair<std::string, std::string>, std::ptrdiff_t> alike;  // so far, by check and member
  for (const auto* cause : checks::in_reading_order(judgement.causes)) {
    const std::ptrdiff_t number = ++alike[{cause->code, cause->member}];
    const bool is_shown = !tells_of_service || number <= kMostAlike;
    (is_shown ? steps_shown : steps_left_out).append_range(cause->next);
    if (is_shown) {
      because.push_back(fmt::format("{}{}{}{}", cause->follows ? "  so " : "", cause->member, cause->member.empty() ? "" : " ", cause->text));
    } else if (number == kMostAlike + 1) {
      const auto all = std::ranges::count_if(judgement.causes, [&](const auto& one) { return one.code == cause->code && one.member == cause->member; });
      because.push_back(fmt::format("and {} more findings of {}: `doctor` and `status --json` show them all, with their next steps", all - kMostAlike, cause->code));
    }
  }
  text += labelled("problem", because);
  std::vector<std::string> next;
  for (const checks::Advice& step : judgement.steps) {
    if (std::ranges::contains(steps_shown, step) || !std::ranges::contains(steps_left_out, step)) next.push_back(fmt::format("{}. {}", next.size() + 1, step.text()));
  }
  return text + labelled(kLabelOfSteps, next) + labelled("unknown", unknown_lines(judgement));
}

std::vector<std::string> consumer_lines(const Facts& facts) {
  std::vector<std::string> lines;
  auto consumers = checks::consumers_of(facts);
  const auto named = std::ssize(consumers) > kMostConsumers + 1 ? consumers.begin() + kMostConsumers : consumers.end();
  std::ranges::stable_sort(consumers, std::greater(), [](const auto& one) { return std::tuple(!one.slot.active, one.is_on_standby, one.lag_bytes); });
  for (const auto& consumer : std::span(consumers.begin(), named)) {
    lines.push_back(fmt::format("{} is {} behind{}{}", consumer.slot.name, checks::bytes_text(consumer.lag_bytes), consumer.slot.active ? "" : ", not connected",
                                consumer.is_on_standby ? ", and is unprotected because it reads from the standby " + consumer.member : ""));
  }
  if (const std::span rest(named, consumers.end()); !rest.empty()) {
    const auto idle = std::ranges::count_if(rest, [](const auto& one) { return !one.slot.active; });
    lines.push_back(fmt::format("and {} more slots, at most {} behind{}", rest.size(), checks::bytes_text(std::ranges::max(rest, {}, &checks::Consumer::lag_bytes).lag_bytes),
                                idle > 0 ? fmt::format(", {} not connected", idle) : ""));
  }
  return lines;
}

json::array consumers_json(const Facts& facts) {
  json::array rows;
  for (const auto& consumer : checks::consumers_of(facts)) {
    rows.push_back({{"slot", consumer.slot.name}, {"database", consumer.slot.database}, {"member", consumer.member}, {"connected", consumer.slot.active},
                    {"lag_bytes", consumer.lag_bytes}, {"on_standby", consumer.is_on_standby}});
  }
  return rows;
}

std::string status_text(const Facts& facts, const Judgement& judgement, const std::vector<RecentEvent>& events) {
  std::string text = verdict_text(facts, judgement, true);
  std::vector<std::string> blocked, others;
  for (const auto& candidate : judgement.candidates) {
    if (!candidate.eligible() && !is_merely_asynchronous(candidate, judgement)) blocked.push_back(blocked_line(candidate));
  }
  std::map<checks::PromiseState, std::vector<std::string_view>> together;
  for (const checks::Statement& statement : judgement.promises) {
    const std::string_view name = statement.promise->name;
    if (name == "writes" || !facts.store_answered()) continue;
    const auto more = name == "consumers" ? consumer_lines(facts) : std::vector<std::string>();
    if (shares_a_line(statement, more)) together[statement.state].push_back(statement.promise->subject);
    else text += promise_lines(statement, more);
    if (name == "failover") text += labelled("excluded", blocked);
  }
  for (const auto& [state, names] : together) others.push_back(fmt::format("{}: {}", to_label(state), fmt::join(names, ", ")));
  text += labelled("others", others);
  text += labelled("planned", planned_lines(facts));
  if (!facts.members.empty() || !facts.lost.empty() || !facts.held.empty()) text += member_rows(facts, judgement);
  std::vector<std::string> last;
  for (const auto& event : events) last.push_back(fmt::format("{}  {}  {}  {}", event.at, event.member, event.kind, event.text));
  return text + labelled("events", last);
}

json::array promises_json(const Judgement& judgement) {
  json::array rows;
  for (const checks::Statement& one : judgement.promises) {
    rows.push_back({{"name", one.promise->name}, {"title", one.promise->title}, {"state", to_text(one.state)}, {"text", or_null(one.text)},
                    {"notes", json::value_from(one.notes)}, {"checks", json::value_from(one.checks)}});
  }
  return rows;
}

void add_verdict(const Judgement& judgement, json::object& document) {
  document["verdict"] = word_for(judgement.verdict);
  json::array because, unknown, results;
  for (const auto& cause : judgement.causes) {
    because.push_back({{"code", cause.code}, {"member", or_null(cause.member)}, {"text", cause.text}, {"severity", word_for(cause.weight)}, {"follows", nullptr}});
    add_steps(cause.next, because.back().get_object());
    if (!cause.follows) continue;
    const auto& first = judgement.causes[*cause.follows];
    because.back().at("follows") = {{"code", first.code}, {"member", or_null(first.member)}, {"index", *cause.follows}};
  }
  for (const auto& one : judgement.unknowns) unknown.push_back({{"member", or_null(one.member)}, {"text", one.text}, {"checks", json::value_from(one.checks)}});
  for (const auto& [check, state, findings] : judgement.results) {
    results.push_back({{"name", check->name}, {"severity", word_for(check->severity)}, {"state", state == check->severity ? "failed" : word_for(state)}});
  }
  document["because"] = std::move(because);
  add_steps(judgement.steps, document);
  document["unknown"] = std::move(unknown);
  document["checks"] = std::move(results);
}

json::object status_json(const Facts& facts, const Judgement& judgement) {
  json::object document{{"schema", "matriarch.status/1"}, {"generated_at", model::format_timestamp(facts.at)}, {"cluster", facts.cluster_name}, {"group", nullptr}};
  add_verdict(judgement, document);
  document["system_identifier"] = facts.cluster.system_id() ? json::value(facts.cluster.system_id()->text) : json::value(nullptr);
  const auto* leader = facts.leader();
  document["timeline"] = leader && leader->live.timeline ? json::value(*leader->live.timeline) : json::value(nullptr);
  document["leader"] = facts.cluster.leader ? json::value(facts.cluster.leader->name.text) : json::value(nullptr);
  const auto since = leader_since(facts);
  document["leader_since"] = since ? json::value(model::format_timestamp(*since)) : json::value(nullptr);
  const auto modes = model::modes_of(facts.cluster);
  document["pause"] = {{"on", modes.paused}};
  const bool scheduled = facts.cluster.failover && facts.cluster.failover->scheduled_at;
  document["scheduled_switchover"] =
      scheduled ? json::value(model::format_timestamp(*facts.cluster.failover->scheduled_at)) : json::value(nullptr);
  document["synchronous_mode"] = modes.synchronous == model::SynchronousMode::kOff  ? "off"
                                 : modes.synchronous == model::SynchronousMode::kOn ? "on"
                                                                                    : "quorum";
  const auto archiver = leader ? leader->live.inventory.census.value_or(model::Census()).archiver : std::nullopt;
  document["archiver"] = archiver ? json::value(model::encode(*archiver)) : json::value(nullptr);
  document["operation"] =
      operation_of(facts).is_under_way() ? json::value(checks::to_json(operation_of(facts))) : json::value(nullptr);
  document["promises"] = promises_json(judgement);
  document["writes"] = judgement.promise("writes").text;
  document["changed"] = or_null(change_line(facts));
  document["consumers"] = consumers_json(facts);
  document["ways_in"] = ways_in_json(facts);
  document["store"] = {{"kind", facts.store_kind}, {"ok", facts.store_answered()}, {"latency_ms", facts.store_milliseconds}, {"error", or_null(facts.store_error)}};
  if (facts.store_members) {
    const auto& silent = facts.store_members->silent_voters;
    document["store"].get_object()["voters"] = facts.store_members->voters;
    document["store"].get_object()["silent_voters"] = json::array(silent.begin(), silent.end());
  }
  const auto* best = judgement.candidates.empty() ? nullptr : &judgement.candidates.front();
  document["failover"] = {{"possible", judgement.failover_is_ready}, {"best", best ? json::value(best->name) : json::value(nullptr)},
                          {"loss_bytes", best && best->loss_bytes ? json::value(*best->loss_bytes) : json::value(nullptr)}};
  const auto expected = checks::failover_time(facts, judgement.candidates);
  document["failover"].get_object()["successor"] = or_null(expected ? expected->successor : "");
  document["failover"].get_object()["expected_seconds"] = expected ? in_seconds(expected->total()) : json::value(nullptr);
  json::array members;
  for (const auto& member : facts.members) members.push_back(member_json(facts, member, judgement));
  for (const auto& member : facts.lost) members.push_back(lost_member_json(facts, member, judgement));
  for (const auto& name : facts.held) members.push_back(member_json(facts, {.name = name, .view = {.state = "held"}}, judgement));
  document["members"] = std::move(members);
  return document;
}

}  // namespace matriarch::ctl
