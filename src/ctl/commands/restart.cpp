// restart, now or later.
#include <algorithm>
#include <fmt/format.h>
#include <fmt/ostream.h>
#include <random>

#include "checks/protection.hpp"
#include "checks/reach.hpp"
#include "ctl/asking/arguments.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/failure.hpp"
#include "ctl/asking/interrupt.hpp"
#include "ctl/asking/schedule_time.hpp"
#include "client/facts.hpp"
#include "client/member_steps.hpp"
#include "ctl/asking/selection.hpp"
#include "ctl/showing/member_listing.hpp"
#include "ctl/tally.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/member_view.hpp"
#include "model/patroni_words.hpp"
#include "model/quantity.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;
using namespace std::chrono_literals;
using model::Member;

// "15.4" or "9.6.24".
void check_version(const std::string& version) {
  int parts = 0, first = 0;
  for (std::string_view rest = version;; ++parts) {
    const auto dot = rest.find('.');
    const auto part = rest.substr(0, dot);
    const bool is_number = !part.empty() && part.size() < 9 && std::all_of(part.begin(), part.end(), [](char c) { return c >= '0' && c <= '9'; });
    if (!is_number) throw Failure{"Invalid PostgreSQL version: " + version};
    if (parts == 0) first = std::stoi(std::string(part));
    if (dot == std::string_view::npos) break;
    rest.remove_prefix(dot + 1);
  }
  if (!(parts == 1 && first >= 10) && parts != 2) throw Failure{"Invalid PostgreSQL version format: X.Y or X.Y.Z is accepted: " + version};
}

struct RestartOptions {
  std::optional<std::string> role, scheduled, version, timeout;
  bool any = false, pending = false, force = false;
};

std::optional<model::WrittenTime> restart_time(Context& context, const RestartOptions& options) {
  std::string text = options.scheduled.value_or("");
  if (!options.scheduled && !options.force && !context.is_dry_run()) {
    text = context.prompt().text(fmt::format("When should the restart take place (e.g. {}) ", example_time(context.wall_now())), "now");
  }
  const auto time = parse_schedule(text, context.wall_now());
  if (!time) {
    throw Failure{fmt::format("Unable to parse scheduled timestamp ({}). It should be in an unambiguous format (e.g. ISO 8601)", text) +
                  (context.strict() ? "; " + time.error() : "")};
  }
  return *time;
}

void confirm_restart(Context& context, const std::vector<const Member*>& members, const RestartOptions& options, const std::optional<model::WrittenTime>& time) {
  if (options.force) return;
  if (!time) {
    if (!context.prompt().confirm(fmt::format("Are you sure you want to restart members {}?", names_of(members)))) throw Failure{"Aborted restart"};
    return;
  }
  if (context.strict()) fmt::print(context.out(), "Interpreted as {}\n", explain_schedule(*time, context.wall_now()));
  const std::string question =
      options.pending ? "The nodes needing a restart will be identified at the scheduled time, and might be different from the ones showing pending restart right now. Is this fine?"
                      : fmt::format("Are you sure you want to schedule restart of members {} at {}?", names_of(members), model::format_timestamp(time->at, *time->offset, ' '));
  if (!context.prompt().confirm(question)) throw Failure{"Aborted scheduled restart"};
}

// Its own bound for the start, the same for sessions that do not end, and the time that a stop may take.
model::Milliseconds patience(const RestartOptions& options, const model::Cluster& cluster) {
  if (options.timeout) {
    const auto seconds = model::parse_integer(*options.timeout, "s");
    if (seconds && *seconds > 0 && *seconds < 1'000'000) return 2 * std::chrono::seconds{*seconds} + 150s;
  }
  const auto seconds = std::clamp<std::int64_t>(model::field_at<std::int64_t>(cluster.configuration(), "primary_start_timeout", 300), 0, 1'000'000);
  return 2 * std::chrono::seconds{seconds} + 150s;
}

// One that is down now, or was asked and says nothing, rather than one that did not want to or was never reached.
bool did_not_come_back(const CallResult& answer) {
  if (!answer) return answer.error().may_have_been_processed;
  return answer->status == 503 && model::refusal_in(answer->body) != model::ApiRefusal::kConditionsNotMet;
}

// A primary that has just started confirms no commit until its synchronous standbys have connected again.
bool takes_writes(const model::Cluster& cluster, const checks::Answered& live) {
  const bool needs_standby = !cluster.sync.voters.empty() || checks::dynamic_of({.cluster = cluster}).strict();
  const auto confirms = [](const checks::Receiver& one) { return one.sync_state == "sync" || one.sync_state == "quorum"; };
  return live.runs_as_primary() && cluster.leader_member()->is_running() && (!needs_standby || std::ranges::any_of(live.receivers, confirms));
}

void await_writes(Context& context, const std::string& cluster_name, const Member& primary) {
  for (auto wait = context.waiting(60s, 100ms); wait.again();) {
    const auto now = context.read(cluster_name);
    if (!now->leader_member()) continue;
    if (!now->is_led_by(primary.name)) throw Failure{fmt::format("{} was restarted, but {} is now the primary", primary.name, now->leader->name)};
    const auto answer = context.call({.api_url = primary.api_url, .endpoint = "patroni", .timeout = kProbe});
    if (takes_writes(*now, checks::read_answer(object_in(answer), {}))) return;
  }
  throw Failure{fmt::format("{} was restarted, but does not accept writes yet. Run `status` for details", primary.name), 4};
}

// False: what took this member down may take the next one down too.
bool restart_one(Context& context, Tally& tally, const Member& member, const RestartOptions& options, const json::object& body, model::Milliseconds limit) {
  if (body.contains("schedule") && options.force && has_scheduled_restart(context, member)) {
    const auto flushed = tally.send(member, {.method = "DELETE", .endpoint = "restart"});
    if (flushed && (!*flushed || (*flushed)->status >= 400)) tally.report("flush scheduled restart", member, *flushed);
  }
  const auto sent = tally.send(member, {.method = "POST", .endpoint = "restart", .body = model::write_json(body, model::JsonSpacing::kSpaced), .timeout = limit});
  if (!sent) return true;
  const auto& answer = *sent;
  if (answer && answer->status == 200) fmt::print(context.out(), "Success: restart on member {}\n", member.name);
  else if (answer && answer->status == 202) fmt::print(context.out(), "Success: restart scheduled on member {}\n", member.name);
  else if (answer && answer->status == 409) fmt::print(context.out(), "Failed: another restart is already scheduled on member {}\n", member.name);
  else tally.report("restart", member, answer);
  return !did_not_come_back(answer);
}

// The primary last: by then everybody else has come back.
void restart_in_turn(Context& context, Tally& tally, const model::Cluster& cluster, std::vector<const Member*> members, const RestartOptions& options,
                     const json::object& body) {
  std::stable_partition(members.begin(), members.end(), [&](const Member* member) { return !cluster.is_led_by(member->name); });
  const auto limit = patience(options, cluster);
  while (!members.empty()) {
    const Member& next = *members.front();
    members.erase(members.begin());
    if (restart_one(context, tally, next, options, body, limit) || members.empty()) continue;
    fmt::print(context.out(), "Stopped: {} did not come back up, so these members were not restarted: {}. Run `why {}` to find the cause, and fix it before you continue\n", next.name,
               names_of(members), next.name);
    return;
  }
}

// A member that is down shows no pending restart, though it may be that very setting which keeps it down.
void check_that_none_has_failed(const std::vector<const Member*>& members) {
  for (const Member* member : members) {
    if (!model::is_failed_start(model::text_at(member->data, "state"))) continue;
    throw Failure{fmt::format("{0} fails to start, and the other members may fail in the same way. Run `why {0}` to find the cause. To restart them anyway, name the members explicitly", member->name)};
  }
}

// Those that the options leave of the selected ones.
std::vector<const Member*> narrowed(std::vector<const Member*> members, const RestartOptions& options, bool is_scheduled) {
  if (options.pending && !is_scheduled) std::erase_if(members, [](const Member* member) { return !is_pending_restart(*member); });
  if (!options.any || members.size() < 2) return members;
  std::random_device device;
  return {members[std::uniform_int_distribution<std::size_t>(0, members.size() - 1)(device)]};
}

// In a pause the last leader starts as a primary, and takes the free key.
void refuse_start_beside_primary(Context& context, const model::Cluster& cluster, const std::string& cluster_name, const std::vector<const Member*>& members) {
  const bool has_last_leader = std::ranges::any_of(members, [&](const Member* member) { return member->name == cluster.sync.leader; });
  if (cluster.leader || !has_last_leader || !model::modes_of(cluster).paused) return;
  const std::string promoted = checks::primary_without_key(client::gather(context, cluster_name, kProbe));
  if (promoted.empty()) return;
  throw Failure{fmt::format("{0} would start as a second primary, because {1} is running as one. Run `{2} failover --candidate {1}` first, or stop PostgreSQL on {1}",
                            cluster.sync.leader, promoted, context.invocation())};
}

void require_that_all_would_start(Context& context, const std::string& cluster_name, const std::vector<const Member*>& members) {
  const Facts facts = client::gather(context, cluster_name, kProbe);
  for (const Member* member : members) {
    const MemberFacts* seen = facts.find(member->name.text);
    const std::string why = seen && seen->live.state == "running" ? checks::why_would_not_start(seen->name, seen->live) : "";
    if (!why.empty()) throw Failure{why + ". Nothing was restarted. Fix this first, or name only that member to restart it anyway"};
  }
}

// In strict mode a primary whose synchronous standbys are not all connected starts as a standby (rules/sync/unconfirmed.hpp).
bool may_restart_as_standby(Context& context, const model::Cluster& cluster, const std::vector<const Member*>& members) {
  const Member* leader = cluster.leader_member();
  if (!context.strict() || !std::ranges::contains(members, leader) || cluster.members.size() + cluster.sync.voters.size() < 2) return false;
  if (!checks::dynamic_of({.cluster = cluster}).strict() || model::modes_of(cluster).paused) return false;
  const auto live = checks::read_answer(object_in(context.call({.api_url = leader->api_url, .endpoint = "patroni", .timeout = kProbe})), {});
  const auto is_connected = [&](const model::MemberName& voter) { return std::ranges::contains(live.receivers, voter.text, &checks::Receiver::application_name); };
  return live.receivers.empty() || !std::ranges::all_of(cluster.sync.voters, is_connected);
}

int restart_members(Context& context, Tally& tally, const std::string& cluster_name, const Selection& selection, const RestartOptions& options) {
  const auto cluster = context.read(cluster_name);
  const auto selected = select_members(context, *cluster, cluster_name, selection);
  if (options.pending && context.strict() && selection.names.empty()) check_that_none_has_failed(selected);
  const auto time = restart_time(context, options);
  const auto members = narrowed(selected, options, time.has_value());
  refuse_start_beside_primary(context, *cluster, cluster_name, members);
  if (!time && members.size() > 1 && context.strict()) require_that_all_would_start(context, cluster_name, members);
  if (time && members.size() > 1 && context.strict()) {
    fmt::print(context.streams().err, "Warning: {} will restart at the same time, even if one of them fails to start. To restart them one at a time, use rolling-restart\n", names_of(members));
  }
  if (may_restart_as_standby(context, *cluster, members)) client::tell_unlogged_tables(context, *cluster);
  if (!tally.is_dry_run()) confirm_restart(context, members, options, time);
  json::object body;
  if (options.pending) body["restart_pending"] = true;
  std::string version = options.version.value_or("");
  if (!options.version && !options.force && !tally.is_dry_run()) version = context.prompt().text("Restart if the PostgreSQL version is less than provided (e.g. 9.5.2) ", "");
  if (!version.empty()) {
    check_version(version);
    body["postgres_version"] = version;
  }
  if (time) {
    if (model::modes_of(*cluster).paused) throw Failure{"Can't schedule restart in the paused state"};
    body["schedule"] = model::format_timestamp(time->at, *time->offset);
  }
  if (options.timeout) body["timeout"] = *options.timeout;
  tally.details["scheduled_at"] = time ? body["schedule"] : json::value(nullptr);
  say_on_interrupt("A restart that has already begun continues. Watch it with `list`.\n");
  restart_in_turn(context, tally, *cluster, members, options, body);
  const Member* leader = cluster->leader_member();
  const bool has_restarted_primary = !time && leader && tally.has_accepted(*leader) && !model::modes_of(*cluster).standby_cluster;
  if (has_restarted_primary && context.strict()) await_writes(context, cluster_name, *leader);
  say_on_interrupt(nullptr);
  return tally.exit_code();
}

}  // namespace

int run_restart(Context& context, Words words) {
  RestartOptions options;
  Selection selection{.action = "restart"};
  Tally tally(context);
  Arguments arguments(context, cluster_argument(context) + " [MEMBER_NAMES]...", "Restart PostgreSQL on members, now or at a scheduled time");
  arguments.option("-r,--role", options.role, "Restart only members with this role")
      .flag("--any", options.any, "Restart only one member, chosen at random")
      .option("--scheduled", options.scheduled, "Schedule the restart for this time, in an unambiguous format such as ISO 8601")
      .option("--pg-version", options.version, "Restart only if the PostgreSQL version is older than this one, such as 15.7")
      .flag("--pending", options.pending, "Restart only members with a pending restart")
      .option("--timeout", options.timeout, "Report an error, and fail over if necessary, if the restart takes longer than this")
      .flag("--force", options.force, "Do not ask for confirmation, and replace a restart that is already scheduled")
      .rest(selection.names);
  arguments.parse(std::move(words));
  const auto cluster_name = require_cluster(context, arguments, selection.names);
  selection.role = role_of(arguments, options.role);
  selection.role_name = options.role.value_or("any");
  selection.force = options.force;
  return tally.carry_out(cluster_name, [&] { return restart_members(context, tally, cluster_name, selection, options); });
}

}  // namespace matriarch::ctl
