// rolling-restart and upgrade-minor: every member once, the primary last and by a switchover.
#include <fmt/format.h>
#include <fmt/ostream.h>

#include <map>
#include <set>

#include "ctl/commands/commands.hpp"
#include "ctl/facts.hpp"
#include "ctl/interrupt.hpp"
#include "ctl/operations/operation.hpp"
#include "ctl/tally.hpp"
#include "ctl/unkept_slots.hpp"
#include "model/json_text.hpp"
#include "model/timestamp.hpp"

namespace matriarch::ctl {
namespace {

using namespace std::chrono_literals;

constexpr std::chrono::milliseconds kPatienceWithRestart = 450s, kPatienceWithSwitchover = 60s, kUntilWhole = 120s,
                                    kBetweenLooks = 250ms;

// "15.7" -> 150007; 0: no such version.
std::int64_t version_number(const std::string& text) {
  int major = 0, minor = 0;
  char rest = 0;
  return std::sscanf(text.c_str(), "%d.%d%c", &major, &minor, &rest) == 2 ? major * 10000LL + minor : 0;
}

struct Rolling {
  Context& context;
  Tally& tally;
  Operation& operation;
  std::string cluster;
  std::string go_on;       // what to do after it was stopped
  std::int64_t up_to = 0;  // members of this version are done; 0: those that were restarted here, or since then
  std::optional<model::WallTime> since = {};
  std::set<std::string> seen = {};                         // at the first look
  std::map<std::string, std::string> started_before = {};  // of these, who was due -> when its server had started

  void look_first(const Facts& facts) {
    for (const auto& member : facts.members) {
      seen.insert(member.name);
      const std::string start = start_of(member);
      const auto time = model::parse_timestamp(start);
      if (!since || !time || *time <= *since) started_before[member.name] = start;
    }
  }
  bool is_due(const MemberFacts& member) const {
    if (up_to != 0) return member.live.server_version < up_to;
    const auto first = started_before.find(member.name);
    return first != started_before.end() && first->second == start_of(member);
  }
  static std::string start_of(const MemberFacts& member) {
    return model::text_at(member.live.document, "postmaster_start_time");
  }
  void say(const std::string& text) const {
    fmt::print(context.progress(), "{}\n", text);
    context.progress().flush();
  }
};

// Why nothing may be restarted now. Who was there at the first look must be there still.
std::optional<std::string> doubt(const Rolling& rolling, const Facts& facts) {
  const auto* leader = facts.leader();
  if (leader == nullptr || !leader->live.runs_as_primary()) return "there is no primary that takes writes";
  for (const auto& name : rolling.seen) {
    if (facts.find(name) == nullptr) return fmt::format("{} has not come back", name);
  }
  for (const auto& member : facts.members) {
    if (&member == leader) continue;
    if (!member.live.there) return fmt::format("{} does not answer: {}", member.name, member.live.error);
    if (!member.follows_as_meant()) return fmt::format("{} does not stream", member.name);
  }
  const bool is_synchronous = model::modes_of(facts.cluster).synchronous != model::SynchronousMode::kOff;
  if (is_synchronous && facts.members.size() > 1 && facts.cluster.sync.voters.empty())
    return "no standby is synchronous";
  return std::nullopt;
}

// Throws Failure, so that what took one member down does not take the next one down too.
Facts await_whole(const Rolling& rolling, const std::string& after) {
  const auto deadline = std::chrono::steady_clock::now() + kUntilWhole;
  auto next_word = std::chrono::steady_clock::now() + 3s;
  while (true) {
    Facts facts = gather(rolling.context, rolling.cluster, kProbe);
    const auto why = doubt(rolling, facts);
    if (!why) return facts;
    if (std::chrono::steady_clock::now() >= deadline)
      throw Failure{fmt::format("stopped after {}: {}\n{}", after, *why, rolling.go_on)};
    if (std::chrono::steady_clock::now() >= next_word) {
      rolling.say(fmt::format("waiting for up to {} s more: {}", (deadline - next_word) / 1s, *why));
      next_word += 30s;
    }
    rolling.context.sleep_for(kBetweenLooks);
    rolling.operation.members.beat();
  }
}

void order(const Rolling& rolling, const MemberFacts& member, const char* what, const std::string& body,
           std::chrono::milliseconds patience) {
  const auto answer =
      rolling.tally.send(member.stored, {.method = "POST", .endpoint = what, .body = body, .timeout = patience});
  if (answer && (!*answer || (*answer)->status != 200))
    throw Failure{fmt::format("the {} failed on {}: {}. `status` tells why; when it is mended, run this again", what,
                              member.name, describe(*answer))};
}

void check_done(const Rolling& rolling, const Facts& facts, const std::string& name) {
  const auto* member = facts.find(name);
  if (!rolling.is_due(*member)) return;
  if (rolling.up_to == 0) throw Failure{fmt::format("{} was not restarted", name)};
  throw Failure{
      fmt::format("{} still runs PostgreSQL {}.{} after its restart: install the new version there, then give the same "
                  "command again",
                  name, member->live.server_version / 10000, member->live.server_version % 10000)};
}

// A standby that is due, else the primary; null: all is done.
const MemberFacts* next(const Rolling& rolling, const Facts& facts, const std::set<std::string>& told) {
  const MemberFacts* primary = nullptr;
  for (const auto& member : facts.members) {
    if (!rolling.is_due(member) || told.contains(member.name)) continue;
    if (&member != facts.leader()) return &member;
    primary = &member;
  }
  return primary;
}

// Who leads is looked at anew each time. A switchover restarts the old primary by itself.
void roll(Rolling rolling) {
  Facts facts = await_whole(rolling, "the first look");
  rolling.look_first(facts);
  for (const auto& lost : facts.lost) rolling.say(fmt::format("{} is lost, and is left out", lost.name));
  warn_of_unkept_slots(rolling.context, facts);
  const auto running = facts.leader()->live.server_version;
  if (rolling.up_to != 0 && rolling.up_to / 10000 != running / 10000)
    throw Failure{fmt::format("this cluster runs PostgreSQL {}: another major version is no restart", running / 10000)};
  std::set<std::string> told;
  boost::json::array plan;  // of a dry run
  while (const auto* member = next(rolling, facts, told)) {
    const std::string name = member->name;
    const bool hands_over = member == facts.leader() && facts.members.size() > 1;
    told.insert(name);
    if (rolling.tally.is_dry_run()) {
      const std::string step = fmt::format("{} {}", hands_over ? "switch over from" : "restart", name);
      plan.emplace_back(step);
      rolling.say(fmt::format("{}. {}", plan.size(), step));
      continue;
    }
    rolling.operation.note(fmt::format("{} {}", hands_over ? "switching over from" : "restarting", name));
    rolling.say(rolling.operation.text("says"));
    if (hands_over)
      order(rolling, *member, "switchover", model::write_json(boost::json::object{{"leader", name}}),
            kPatienceWithSwitchover);
    else
      order(rolling, *member, "restart", "{}", kPatienceWithRestart);
    facts = await_whole(rolling, (hands_over ? "the switchover from " : "the restart of ") + name);
    check_done(rolling, facts, name);
  }
  if (rolling.tally.is_dry_run()) rolling.tally.details["plan"] = std::move(plan);
  rolling.say(told.empty()                 ? "every member is done already"
              : rolling.tally.is_dry_run() ? "nothing was changed"
                                           : "done: every member was restarted, and all standbys stream");
}

// The same command does after an upgrade; a restart has to be told when it began.
std::string way_to_go_on(const std::string& action, const std::string& cluster,
                         const std::optional<std::string>& version, model::WallTime began) {
  const std::string from = version ? "--to " + *version : "--since " + model::format_timestamp(began);
  return fmt::format("{} {} {}", action, cluster, from);
}

int run_rolling(Context& context, Words words, const std::string& action, const std::string& summary, bool is_upgrade) {
  Words names;
  bool force = false;
  std::optional<std::string> version, since;
  Tally tally(context, action);
  Arguments arguments(context.command(action), "[CLUSTER_NAME]", summary);
  if (is_upgrade)
    arguments.option("--to", version, "The version that is installed on every node, as in 15.7", "VERSION");
  else
    arguments.option("--since", since, "Members that were restarted after this time are done", "TIME");
  arguments.flag("--force", force, "Do not ask").rest(names);
  tally.add_to(arguments);
  arguments.parse(std::move(words));
  const std::int64_t up_to = version ? version_number(*version) : 0;
  if (is_upgrade && up_to == 0) arguments.fail("--to wants the new version, as `postgres --version` prints it: 15.7");
  const auto begin = since ? model::parse_timestamp(*since) : std::nullopt;
  if (since && !begin)
    arguments.fail(fmt::format("Invalid value for '--since': '{}' is no time as in 2030-05-29T04:32:00Z", *since));
  const auto cluster = context.cluster_name(names.empty() ? std::nullopt : std::optional(names[0]));
  static std::string go_on;  // a signal handler reads it
  const std::string command = way_to_go_on(action, cluster, version, begin.value_or(context.wall_now()));
  go_on = fmt::format("To go on with the members that were not restarted: {} {}\n", context.invocation(), command);
  return tally.carry_out(arguments, cluster, [&] {
    Operation operation(context, cluster, action);
    operation.record["command"] = command;
    const bool is_sure =
        force || tally.is_dry_run() ||
        context.prompt().confirm(fmt::format(
            "Restart PostgreSQL of every member of {}, one after the other, with one switchover?", cluster));
    if (!is_sure) throw Aborted{};
    say_on_interrupt(go_on.c_str());
    const auto work = [&] {
      roll({.context = context,
            .tally = tally,
            .operation = operation,
            .cluster = cluster,
            .go_on = go_on,
            .up_to = up_to,
            .since = begin});
    };
    if (tally.is_dry_run())
      work();
    else
      operation.run({{"roll", "looking at the members", work}});
    say_on_interrupt(nullptr);
    return 0;
  });
}

}  // namespace

int run_rolling_restart(Context& context, Words words) {
  return run_rolling(context, std::move(words), "rolling-restart",
                     "Restart PostgreSQL everywhere: standbys, a switchover, the old primary. Stops at the first doubt",
                     false);
}

int run_upgrade_minor(Context& context, Words words) {
  return run_rolling(context, std::move(words), "upgrade-minor",
                     "Take a new minor version of PostgreSQL into use, which is installed on every node already. Stops "
                     "at the first doubt",
                     true);
}

}  // namespace matriarch::ctl
