// A rolling restart or minor upgrade: restarts every member once, and the primary last, by a switchover.
#include "checks/protection.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/patroni_words.hpp"
#include "model/timestamp.hpp"
#include "operations/machines/kinds.hpp"
#include "operations/machines/members.hpp"

namespace matriarch::operations {
namespace rolling {
namespace {

using namespace std::chrono_literals;
using Seen = std::vector<checks::MemberFacts>;

constexpr model::Milliseconds kPatienceWithRestart = 450s, kPatienceWithSwitchover = 60s, kUntilWhole = 120s;

RollingRestart& rolling_of(const Turn& turn) {
  return turn.as<RollingRestart>();
}

const checks::MemberFacts* find(const Seen& seen, const std::string& name) {
  const auto found = std::ranges::find(seen, name, &checks::MemberFacts::name);
  return found == seen.end() ? nullptr : &*found;
}

const checks::MemberFacts* leader_in(const Turn& turn, const Seen& seen) {
  return turn.cluster().leader ? find(seen, turn.cluster().leader->name.text) : nullptr;
}

std::string start_of(const checks::MemberFacts& member) {
  return model::text_at(member.live.document, "postmaster_start_time");
}

bool is_due(const RollingRestart& rolling, const checks::MemberFacts& member) {
  if (!rolling.to.empty()) return member.live.server_version < version_number(rolling.to);
  const auto first = rolling.started_before.find(member.name);
  return first != rolling.started_before.end() && first->second == start_of(member);
}

bool is_drained(const Turn& turn, const std::string& name) {
  using model::object_at;
  return object_at(object_at(object_at(turn.configuration(), "matriarch"), "maintenance"), name).contains("booted_at");
}

// Why no member may be restarted now. Every member that was present at the first check must still be present.
std::string doubt(const Turn& turn, const Seen& seen) {
  const checks::MemberFacts* leader = leader_in(turn, seen);
  if (model::modes_of(turn.cluster()).standby_cluster) {
    if (leader == nullptr || !leader->live.has_positions) return "there is no running standby leader";
  } else if (leader == nullptr || !leader->live.runs_as_primary()) {
    return "there is no primary that accepts writes";
  }
  for (const std::string& name : rolling_of(turn).seen) {
    if (find(seen, name) == nullptr) return name + " has not come back";
  }
  for (const checks::MemberFacts& member : seen) {
    if (is_drained(turn, member.name)) return member.name + " is drained, and may go down at any moment";
    if (&member == leader) continue;
    if (!member.live.there) return fmt::format("{} is unreachable: {}", member.name, member.live.error);
    if (!member.follows_as_meant()) return member.name + " is not streaming";
  }
  // The next step, or the operator's next command, relies on the store, which a member updates a moment later.
  for (const checks::MemberFacts& member : seen) {
    const bool has_told = &member == leader ? serving_leader(turn.cluster()) != nullptr : member.stored.is_running();
    if (!has_told) return fmt::format("the store does not show {} as running yet", member.name);
  }
  const bool is_synchronous = model::modes_of(turn.cluster()).synchronous != model::SynchronousMode::kOff;
  return is_synchronous && seen.size() > 1 && turn.cluster().sync.voters.empty() ? "there is no synchronous standby"
                                                                                 : "";
}

// Calls `take` once the cluster is healthy. If it does not become healthy, the restart fails: what took one member down
// must not take the next one down too.
Rows when_whole(void (*take)(Turn&, const Seen&)) {
  return look_at_members().then([take](Turn& turn) {
    const Seen seen = members_seen(turn);
    const RollingRestart& rolling = rolling_of(turn);
    const std::string why = doubt(turn, seen), waiting = "waiting: " + why;
    if (why.empty()) return take(turn, seen);
    if (turn.reports.waited >= kUntilWhole)
      throw Failure(fmt::format("stopped after {}{}: {}",
                                rolling.current.empty() ? "the initial check"
                                : rolling.hands_over    ? "the switchover from "
                                                        : "the restart of ",
                                rolling.current, why));
    if (turn.reports.waited >= 3s && std::exchange(turn.operation.doing, waiting) != waiting)
      turn.say(fmt::format("waiting for up to {} s more: {}", (kUntilWhole - turn.reports.waited) / 1s, why));
    turn.look_again(250ms);
  });
}

// The short wait allows for a fault that was fixed a moment ago, and that its member has not checked again yet.
Rows require_that_all_would_start() {
  const auto everybody = [](const Turn& turn) {
    Calls calls;
    for (const auto& entry : turn.cluster().members)
      calls[entry.first.text] = {.method = "GET", .endpoint = "matriarch/status", .timeout = 1500ms};
    return calls;
  };
  return call("ask-for-troubles", "all members", everybody).then([](Turn& turn) {
    const json::object of_a_matriarch{{"patroni", nullptr}, {"matriarch", json::object()}};
    for (const auto& [name, report] : turn.reports.by_member) {
      const std::string why = checks::why_would_not_start(name, checks::read_answer(of_a_matriarch, report.result));
      if (why.empty()) continue;
      if (turn.reports.waited < 3s) return turn.look_again(250ms);
      throw Failure(why + ". `status` shows what to do. When that is fixed, run this command again");
    }
  });
}

// The standbys that are due, then the primary.
std::vector<const checks::MemberFacts*> due_members(const Turn& turn, const Seen& seen) {
  std::vector<const checks::MemberFacts*> due;
  for (const checks::MemberFacts& member : seen) {
    if (is_due(rolling_of(turn), member)) due.push_back(&member);
  }
  std::ranges::stable_partition(due, [&](const auto* member) { return member != leader_in(turn, seen); });
  return due;
}

void look_first(Turn& turn, const Seen& seen) {
  RollingRestart& rolling = rolling_of(turn);
  const auto since = model::parse_timestamp(rolling.since);
  for (const checks::MemberFacts& member : seen) {
    rolling.seen.push_back(member.name);
    const auto start = model::parse_timestamp(start_of(member));
    if (!since || !start || *start <= *since) rolling.started_before[member.name] = start_of(member);
  }
  for (const auto& lost : checks::lost_members(turn.cluster(), std::nullopt))
    turn.say(lost.name + " is down, and will be skipped");
  const std::int64_t major = leader_in(turn, seen)->live.server_version / 10000;
  if (!rolling.to.empty() && version_number(rolling.to) / 10000 != major)
    throw Failure(
        fmt::format("this cluster runs PostgreSQL {}: use `upgrade-major` to change the major version", major));
  for (const checks::MemberFacts* member : due_members(turn, seen)) {
    rolling.plan.push_back((member == leader_in(turn, seen) && seen.size() > 1 ? "switch over from " : "restart ") +
                           member->name);
    if (turn.operation.is_dry_run) turn.say(fmt::format("{}. {}", rolling.plan.size(), rolling.plan.back()));
  }
  if (!rolling.plan.empty() && !turn.operation.is_dry_run) return;
  const std::string how = rolling.to.empty() ? "" : fmt::format(": all run {} or later", rolling.to);
  turn.say(rolling.plan.empty() ? "no member needs a restart" + how : "nothing was changed");
  turn.end();
}

void require_done(const RollingRestart& rolling, const checks::MemberFacts& member) {
  if (!has(rolling.done, member.name)) return;
  if (rolling.to.empty()) throw Failure(member.name + " was not restarted");
  throw Failure(
      fmt::format("{} still runs PostgreSQL {}.{} after its restart: install the new version there, then run the same "
                  "command again",
                  member.name, member.live.server_version / 10000, member.live.server_version % 10000));
}

// A standby cannot start with lower limits than its primary has, and every member has started as a standby. So a
// lowered limit is still pending after a rolling restart.
void tell_what_is_pending(Turn& turn, const checks::MemberFacts& leader) {
  if (!leader.live.document.contains("pending_restart")) return;
  turn.warn(
      fmt::format("{0} still has a pending restart. Lowering max_connections or a similar limit requires restarting "
                  "the primary without a switchover, which interrupts service:\n  {{matriarch}} restart {1} {0}\n  "
                  "{{matriarch}} restart {1} --role replica --pending",
                  leader.name, turn.reports.cluster_name));
  if (rolling_of(turn).to.empty()) turn.operation.ending.exit_code = 1;
}

// The primary is determined again each time. A switchover also restarts the old primary.
void choose_next(Turn& turn, const Seen& seen) {
  RollingRestart& rolling = rolling_of(turn);
  const auto due = due_members(turn, seen);
  const auto done = std::ssize(rolling.done);
  for (const checks::MemberFacts* member : due) require_done(rolling, *member);
  if (due.empty()) return tell_what_is_pending(turn, *leader_in(turn, seen)), turn.leave_phase();
  rolling.current = due.front()->name;
  rolling.hands_over = due.front() == leader_in(turn, seen) && seen.size() > 1;
  if (const std::string why = rolling.hands_over ? checks::why_no_standby_is_fit(seen, *due.front()) : ""; !why.empty())
    throw Failure(fmt::format("cannot switch over from {}: {}", rolling.current, why));
  if (done > 0)
    turn.operation.news.seconds_left =
        1 + (turn.reports.now.time_since_epoch() / 1s - turn.operation.began) * std::ssize(due) / done;
  turn.operation.doing = (rolling.hands_over ? "switching over from " : "restarting ") + rolling.current;
  turn.say(turn.operation.doing);
}

Rows restart_member() {
  const auto request = [](const Turn& turn) {
    const RollingRestart& rolling = rolling_of(turn);
    const Call switchover{"POST", "switchover", model::write_json(json::object{{"leader", rolling.current}}),
                          kPatienceWithSwitchover};
    return Calls{
        {rolling.current, rolling.hands_over ? switchover : Call{"POST", "restart", "{}", kPatienceWithRestart}}};
  };
  return call("restart", "one member", request).as_change().then([](Turn& turn) {
    RollingRestart& rolling = rolling_of(turn);
    const Report& report = turn.reports.by_member.at(rolling.current);
    if (report.status == 503 && model::refusal_in(report.text) == model::ApiRefusal::kRestarting) return;
    if (report.status != 200)
      throw Failure(
          fmt::format("the {} failed on {}: {}. See `status` for the cause. When it is fixed, run this command again",
                      rolling.hands_over ? "switchover" : "restart", rolling.current, answer_text(report)));
    rolling.done.push_back(rolling.current);
    turn.repeat_phase();
  });
}

// Reached only if the member was already restarting, perhaps for an earlier coordinator. Waits, and checks again.
Rows await_earlier_restart() {
  return act("await-earlier-restart", [](Turn& turn) {
    if (turn.reports.waited < 2s)
      turn.look_again();
    else
      turn.repeat_phase();
  });
}

void on_failure(Turn& turn, const std::string& failure) {
  rolling_of(turn).done.clear();  // members that are still due get another attempt
  turn.stop(failure);
}

void conclude(Turn& turn) {
  turn.say("done: every member was restarted, and all standbys are streaming");
}

// A minor upgrade is resumed by the same command. A restart must be told when it began, to know which members are done.
std::string command(const Operation& operation) {
  const auto& rolling = std::get<RollingRestart>(operation.kind);
  if (!rolling.to.empty()) return "upgrade-minor --to " + rolling.to;
  return "rolling-restart --since " +
         (rolling.since.empty() ? model::format_timestamp(model::WallTime(std::chrono::seconds(operation.began)))
                                : rolling.since);
}

}  // namespace
}  // namespace rolling

std::int64_t version_number(const std::string& text) {
  const std::size_t dot = text.find('.');
  const bool is_one = dot > 0 && dot < 3 && text.size() > dot + 1 && text.size() < dot + 6 &&
                      std::ranges::count(text, '.') == 1 && text.find_first_not_of("0123456789.") == std::string::npos;
  return is_one ? std::stoll(text) * 10000 + std::stoll(text.substr(dot + 1)) : 0;
}

StateMachine rolling_machine() {
  using namespace rolling;
  return {
      {{Way::kCheck, Phase::kCheck, "check the members", {require_that_all_would_start(), when_whole(look_first)}},
       {.way = Way::kForward,
        .phase = Phase::kRoll,
        .says = "restart the standbys one at a time, then switch over",
        .rows = {when_whole(choose_next), require_that_all_would_start(), restart_member(), await_earlier_restart()},
        .begins_anew = true}},
      rolling::on_failure,
      rolling::conclude,
      rolling::command};
}

}  // namespace matriarch::operations
