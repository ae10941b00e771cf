// A move to another store: prepares the new store, closes the current one, and cleans up. The members switch on their
// own (agent/mover.hpp). A closed store has no coordinator: the operation's record is copied with the others, and the
// operation continues in the new store.
#include <set>

#include "model/masks.hpp"
#include "operations/machines/downtime.hpp"
#include "operations/machines/kinds.hpp"
#include "settings/yaml.hpp"

namespace matriarch::operations {
namespace store_move {
namespace {

using namespace std::chrono_literals;
using Described = std::map<std::string, MemberStores>;

StoreMove& move_of(const Turn& turn) {
  return turn.as<StoreMove>();
}

bool has_crossed(const Turn& turn) {
  return turn.reports.store == kind_of_section(move_of(turn).to);
}

// These rows are skipped once the cluster has switched, since the copied record may be from any earlier phase.
Rows before_crossing(Rows rows) {
  return {act("has-crossed", [](Turn& turn) { turn.leave_phase(); }).when(has_crossed), std::move(rows)};
}

void require_fit_cluster(const Turn& turn) {
  if (!turn.cluster().leader || !turn.cluster().system_id())
    throw NeedsOperator("the cluster must have a leader: see `status`");
  if (model::modes_of(turn.cluster()).paused) throw NeedsOperator("the cluster is paused: resume it first");
}

// ---- the members' configuration files: edited by the agents if allowed, or else by the operator ----

constexpr Whom kOurs{"members whose configuration file Matriarch may edit",
                     [](const Turn& turn) { return present(turn, move_of(turn).ours); }};
constexpr Whom kByHand{"members whose configuration file you edit",
                       [](const Turn& turn) { return present(turn, move_of(turn).by_hand); }};

json::array peers_of(const Described& all, const Options& section) {
  std::set<std::string> peers;
  for (const auto& entry : all) {
    if (!peers.insert(entry.second.address).second)
      throw NeedsOperator(
          "some members share a host, so each needs its own ports: first add `embedded` and `next_store` to their "
          "configuration files (/usr/share/doc/matriarch/consensus-store.md)");
  }
  if (peers.size() == 2 && !section.contains("two_voters_without_witness"))
    throw NeedsOperator(
        "two members need a witness, or losing either one stops both: start a witness, and add --set peers=A,B,WITNESS "
        "--set secret=ITS_SECRET (/usr/share/doc/matriarch/consensus-store.md)");
  return json::array(peers.begin(), peers.end());
}

// Gives an embedded store its peers and its secret. The secret is never in the record, so a command that resumes a move
// must find it in its own member's configuration file.
void complete_section(Turn& turn, const Described& all) {
  Unwritten& own = turn.operation.unwritten;
  const auto lacks_it = [](const auto& entry) { return entry.second.other.empty(); };
  if (move_of(turn).to != "embedded" || std::ranges::none_of(all, lacks_it)) return;
  const auto has_it = std::ranges::find_if_not(all, lacks_it);
  if (has_it != all.end() && !own.has_own_next_store && !own.options.contains("secret"))
    throw NeedsOperator(fmt::format(
        "only the configuration file of {} has the store's secret: run this command there, or add --set secret=",
        has_it->first));
  if (!own.options.contains("peers")) own.options["peers"] = peers_of(all, own.options);
  if (!own.options.contains("certfile")) own.options.emplace("secret", own.secret);
}

NextStore next_store(const Turn& turn) {
  return {move_of(turn).to, turn.operation.unwritten.options};
}

const std::string& kept_store(const Turn& turn) {
  return turn.operation.goes_back() ? move_of(turn).from : move_of(turn).to;
}

// Whether a member's configuration file is in the state that the current phase requires.
bool is_changed(const Turn& turn, const MemberStores& member) {
  if (turn.operation.phase == Phase::kDrop) return member.in_use == kept_store(turn) && member.other.empty();
  return member.in_use == move_of(turn).from && member.other == move_of(turn).to;
}

void sort_files(Turn& turn, const Described& all) {
  StoreMove& move = move_of(turn);
  move.ours = move.by_hand = move.troubles = {};
  for (const auto& [name, member] : all) {
    if (!is_changed(turn, member)) (member.not_ours.empty() ? move.ours : move.by_hand).push_back(name);
  }
}

// Waits for the files that the operator edits. Failures are only reported: a file that is being edited may have
// mistakes, and its service may be restarted.
void await_operator(Turn& turn) {
  StoreMove& move = move_of(turn);
  for (const auto& [name, member] : turn.results(step::kDescribeStores)) {
    if (!is_changed(turn, member)) continue;
    std::erase(move.by_hand, name);
    turn.say(fmt::format("    {} is done", name));
  }
  for (const auto& [name, report] : turn.reports.by_member) {
    const std::string trouble = fmt::format("    {}: {}", name, first_line(report.text));
    if (report.outcome == Report::Outcome::kDone || has(move.troubles, trouble) || move.troubles.size() > 20) continue;
    move.troubles.push_back(trouble);
    turn.say(trouble);
  }
  const Words left = present(turn, move.by_hand);
  turn.operation.doing =
      left.empty() ? "" : fmt::format("wait for you to edit the configuration files of {}", fmt::join(left, ", "));
  if (left.empty()) return;
  if (turn.reports.waited < 30min) return turn.look_again(1s);
  turn.await_decision(fmt::format("waiting for you to edit the configuration files of {}", fmt::join(left, ", ")));
}

Rows reload_files() {
  const auto requests = [](const Turn& turn) {
    Calls calls;
    for (const std::string& name : present(turn, turn.operation.all())) calls[name] = {"POST", "reload"};
    return calls;
  };
  return call("reload", "all members", requests).then([](Turn& turn) {
    for (const auto& [name, report] : turn.reports.by_member) {
      if (report.status == 202) continue;
      if (turn.reports.waited < 10s) return turn.look_again(500ms);  // its agent may be starting
      throw NeedsOperator(fmt::format("{} did not reload its configuration: {}", name, answer_text(report)));
    }
  });
}

// Edits the files that Matriarch may edit, asks the operator to edit the others, and makes all agents reload.
Rows change_files(Rows change_ours, void (*tell_change)(Turn&, const std::string& end)) {
  const auto ask_operator = [tell_change](Turn& turn) {
    for (const auto& [name, member] : turn.results(step::kDescribeStores))
      turn.say(fmt::format("    on {}: {}", name, member.file));
    turn.operation.doing =
        fmt::format("wait for you to edit the configuration files of {}", fmt::join(move_of(turn).by_hand, ", "));
    tell_change(turn,
                "\nWaiting for this change. An edited file needs no reload, but a changed environment variable needs a "
                "restart of the service.");
  };
  return {std::move(change_ours),
          Rows{ask(step::kDescribeStores, kByHand).then(ask_operator),
               ask(step::kDescribeStores, kByHand).whatever_comes().then(await_operator)}
              .when([](const Turn& turn) { return !move_of(turn).by_hand.empty(); }),
          reload_files()};
}

// REQUIRES: sort_files() has run. Nothing is sent to members whose files the operator edits.
void keep_secrets_off_the_network(const Turn& turn) {
  const Unwritten& own = turn.operation.unwritten;
  if (!own.allow_plain_http && model::with_masks(move_of(turn).to, own.options) != own.options)
    require_private_apis(turn, present(turn, move_of(turn).ours), "the secret of the new store", "store move");
}

Rows describe_for_addition() {
  return ask(step::kDescribeStores, kEverybody).then([](Turn& turn) {
    complete_section(turn, turn.results(step::kDescribeStores));
    sort_files(turn, turn.results(step::kDescribeStores));
    keep_secrets_off_the_network(turn);
  });
}

void tell_addition(Turn& turn, const std::string& end) {
  const StoreMove& move = move_of(turn);
  Unwritten& own = turn.operation.unwritten;
  const std::string lines =
      own.options.empty() ? move.to + ":\n  # for its keys, see /usr/share/doc/matriarch/reference/configuration.md\n"
                          : settings::to_yaml(json::object{{move.to, own.options}});
  own.lines.push_back(
      fmt::format("Add these lines to each of those files, and leave `{}` unchanged:\n\nnext_store: {}\n{}{}",
                  move.from, move.to, lines, end));
}

Rows add() {
  return before_crossing(
      {describe_for_addition(), change_files(ask(step::kAddNextStore, kOurs, next_store), tell_addition)});
}

// Marks the members whose agents are unreachable now as `late`.
Rows see_who_answers() {
  return {act("none-is-late", [](Turn& turn) { turn.operation.late.clear(); }),
          ask(step::kAnswer, kEverybody).sparing()};
}

void await_kept_store(Turn& turn) {
  const Described all = turn.results(step::kDescribeStores);
  const bool all_use_it =
      all.size() == turn.reports.by_member.size() &&
      std::ranges::all_of(all, [&](const auto& entry) { return entry.second.in_use == kept_store(turn); });
  if (all_use_it) return sort_files(turn, all);
  if (turn.reports.waited < 1min) return turn.look_again(100ms);
  throw Failure("not every member uses " + kept_store(turn) + ": see the members' logs");
}

// Removes the other store from every file. An unreachable member's file may still have both, so the phase waits for it.
Rows drop() {
  const auto keep = [](const Turn& turn) { return KeptStore{kept_store(turn)}; };
  const auto tell_removal = [](Turn& turn, const std::string& end) {
    turn.say(fmt::format("Remove the section `{}` and the line `next_store` from each of those files.{}",
                         turn.operation.goes_back() ? move_of(turn).to : move_of(turn).from, end));
  };
  return {see_who_answers(), ask(step::kDescribeStores, kEverybody).whatever_comes().then(await_kept_store),
          change_files(ask(step::kDropOtherStore, kOurs, keep), tell_removal),
          ask(step::kAnswer, kTheLate).then([](Turn& turn) { turn.repeat_phase(); }).when([](const Turn& turn) {
            return !turn.operation.late.empty();
          })};
}

// ---- the check ----

void note_members(Turn& turn) {
  if (has_crossed(turn)) throw Failure("the cluster uses " + move_of(turn).to + " already");
  require_fit_cluster(turn);
  if (const auto lost = checks::lost_members(turn.cluster(), std::nullopt); !lost.empty())
    throw Failure(
        fmt::format("{0} is down, and would not find the cluster after the move: start it, or run `member remove {0}`",
                    lost.front().name));
  move_of(turn).system_id = turn.cluster().initialize.value_or("");
  for (const auto& [name, member] : turn.cluster().members) turn.operation.members[name.text] = member.api_url;
}

void tell_beforehand(Turn& turn) {
  const StoreMove& move = move_of(turn);
  const Described all = turn.results(step::kDescribeStores);
  for (const auto& [name, member] : all) {
    if (!member.other.empty() && member.other != move.to)
      throw Failure(
          fmt::format("{} already has a second store, {}: remove it from {}", name, member.other, member.file));
  }
  complete_section(turn, all);
  sort_files(turn, all);
  keep_secrets_off_the_network(turn);
  turn.say(
      fmt::format("Cluster {} will move from {} to {}. PostgreSQL stays online.\nAnything that reads the keys in {} "
                  "will no longer find a leader there: {}, and any patronictl with its own configuration "
                  "file.\nRouters that query the members' REST API, such as HAProxy, keep working.",
                  turn.reports.cluster_name, move.from, move.to, move.from, move.readers));
  for (const auto& [name, member] : all) {
    for (const std::string& reader : member.readers)
      turn.say(fmt::format("WARNING: {} is running on {}. If it reads the store, point it at the REST API first",
                           reader, name));
    if (!member.not_ours.empty())
      turn.say(fmt::format("You will be asked to edit the configuration file of {}: {}", name, member.not_ours));
  }
}

Rows check() {
  return {act("members", note_members), ask(step::kDescribeStores, kEverybody).then(tell_beforehand),
          ask(step::kTryNextStore, kOurs, next_store).then([](Turn& turn) {
            if (const auto sections = turn.results(step::kTryNextStore); !sections.empty())
              turn.say(fmt::format("The new section, as it will be written on {}:\n{}", sections.begin()->first,
                                   settings::to_yaml(sections.begin()->second)));
          })};
}

// ---- the next store ----

void wait_for(Turn& turn, const std::string& obstacle) {
  const std::string waiting = "    waiting: " + obstacle;
  if (turn.reports.waited > 30s) throw Failure(obstacle + ". See the members' logs for details");
  if (turn.reports.waited > 5s && !has(turn.operation.lines, waiting)) turn.say(waiting);
  turn.look_again(100ms);
}

// Reads the next store until `obstacle` returns an empty text, for up to 30 s.
Rows await_next_store(std::string (*obstacle)(const Turn&, const model::Cluster& next)) {
  return order("read-next-store", "the new store", [](const Turn&) { return ReadNextStore{}; })
      .whatever_comes()
      .then([obstacle](Turn& turn) {
        const std::string& to = move_of(turn).to;
        const char* hint = to == "embedded" ? "; all its peers must be running and reach each other, and a witness "
                                              "must start with an empty directory"
                                            : "";
        const Report& report = turn.reports.by_member.at("");
        const std::string why = report.outcome == Report::Outcome::kDone
                                    ? obstacle(turn, *turn.reports.next_store)
                                    : fmt::format("{} is unreachable: {}{}", to, report.text, hint);
        if (!why.empty()) wait_for(turn, why);
      });
}

bool is_reserved(const model::Cluster& next) {
  return next.initialize == model::kReservedForMove && next.status_revision.absent() && !next.config;
}

std::string require_unused(const Turn& turn, const model::Cluster& next) {
  const bool is_in_use =
      next.leader || !next.members.empty() || (next.initialize && *next.initialize != move_of(turn).system_id);
  if (is_in_use && !next.is_closed())
    throw Failure(
        fmt::format("{} already contains another cluster named {}", move_of(turn).to, turn.reports.cluster_name));
  return {};
}

std::optional<std::pair<model::Milliseconds, model::Milliseconds>> ttl_here_and_there(const Turn& turn) {
  const auto in = [&](const std::string& section) {
    return settings::read_timing(turn.configuration(),
                                 settings::limits_of(kind_of_section(section), model::Neighbours::kMatriarch));
  };
  const auto here = in(move_of(turn).from), there = in(move_of(turn).to);
  return here && there ? std::optional(std::pair(here->timing.ttl, there->timing.ttl)) : std::nullopt;
}

// Keeps the ttl if the new store's default is shorter. The embedded store's 2 s do not suit every watchdog or network,
// and the user has not asked for them.
Rows keep_ttl() {
  const auto tell = [](Turn& turn) {
    const auto ttl = ttl_here_and_there(turn);
    if (!ttl || ttl->first == ttl->second) return;
    const std::string here = json::serialize(settings::in_seconds(ttl->first)),
                      there = json::serialize(settings::in_seconds(ttl->second));
    turn.say(
        ttl->second > ttl->first
            ? fmt::format(
                  "    ttl will be {} s instead of {} s in the new store, unless you set it with `edit-config -s ttl=`",
                  there, here)
            : fmt::format("    ttl: {} is added to the dynamic configuration, so that the lease keeps its length",
                          here));
  };
  return {act("tell-ttl", tell), patch_configuration("keep-ttl", [](const Turn& turn) {
            const auto ttl = ttl_here_and_there(turn);
            return ttl && ttl->second < ttl->first ? json::object{{"ttl", settings::in_seconds(ttl->first)}}
                                                   : json::object();
          })};
}

Rows reserve() {
  const auto unless_reserved = [](const Turn& turn) {
    return is_reserved(*turn.reports.next_store) ? Order() : ReserveNextStore{};
  };
  return before_crossing(
      {keep_ttl(), await_next_store(require_unused),
       order("reserve", "the new store", unless_reserved).otherwise([](Turn& turn, const std::string& failure) {
         wait_for(turn, fmt::format("could not write to {}: {}", move_of(turn).to, failure));
       })});
}

// A member that has gone down since it got the new store's section switches when it returns.
std::string who_is_not_there(const Turn& turn, const model::Cluster& next) {
  const std::string& to = move_of(turn).to;
  if (next.initialize != model::kReservedForMove)
    throw NeedsOperator(to + " is no longer reserved for this cluster: use --rollback, and start the move again");
  for (const auto& [name, member] : turn.cluster().members) {
    if (!has(turn.operation.late, name.text) && next.find(name) == nullptr)
      return fmt::format("{} has not written to {}", name, to);
  }
  const model::Member* leader = turn.cluster().leader_member();
  const bool is_led = leader != nullptr && leader->is_running() && leader->role != "replica" &&
                      !present(turn, {leader->name.text}).empty();
  return is_led ? "" : "the cluster has no running leader";
}

Rows await_members() {
  return {see_who_answers(), await_next_store(who_is_not_there)};
}

Rows cross() {
  const auto close = [](const Turn& turn) {
    require_fit_cluster(turn);
    return ReplaceInitialize{std::string(model::kMovedAway)};
  };
  // The members are awaited again, since the operation may be resumed much later.
  return before_crossing({act("closes", [](Turn& turn) { move_of(turn).may_be_closed = true; }), await_members(),
                          order("close", "the store", close)});
}

// ---- rollback ----

void look_back(Turn& turn) {
  const StoreMove& move = move_of(turn);
  if (has_crossed(turn))
    turn.refuse_way_back(
        fmt::format("the cluster already uses {}: complete the move with --finish, then move it back with --to {}",
                    move.to, move.from));
}

// An earlier coordinator may still be about to close the store. Writing the key gives it a new version, which makes
// that write fail. Consul and Kubernetes give no new version for the same value.
Rows stay() {
  return {act("not-crossed", look_back),
          order("keep-open", "the store", [](const Turn& turn) { return ReplaceInitialize{move_of(turn).system_id}; })};
}

void on_failure(Turn& turn, const std::string& failure) {
  if (turn.operation.goes_back() || move_of(turn).may_be_closed || has_crossed(turn)) return turn.stop(failure);
  turn.say("The step failed. Rolling back:");
  go_back_for(turn, failure);
}

void conclude(Turn& turn) {
  const StoreMove& move = move_of(turn);
  if (turn.operation.goes_back()) return turn.say("The cluster continues to use " + move.from);
  turn.say(
      fmt::format("The cluster now uses {}, and no longer needs {}. To move back: {{matriarch}} store move --to {}",
                  move.to, move.from, model::to_text(kind_of_section(move.from))));
}

std::vector<Stage> stages() {
  constexpr Way kOn = Way::kForward;
  return {{Way::kCheck, Phase::kCheck, "test the new store's configuration on every member", check()},

          {kOn, Phase::kAdd, "add {to} to every member's configuration file", add(), nullptr, true,
           [](const Operation&) { return true; }},
          {kOn, Phase::kReserve, "reserve the cluster's name in {to}", reserve(), nullptr, true},
          {kOn, Phase::kReach, "check that every member can write to the new store", before_crossing(await_members()),
           nullptr, true},
          {kOn, Phase::kCross, "close {from}; the leader moves the cluster's keys and its lease to {to}", cross(),
           nullptr, true},
          {kOn, Phase::kDrop, "remove {from} from every member's configuration file", drop()},

          {Way::kTurning, Phase::kCheck, "check that the cluster has not switched stores yet",
           act("not-crossed", look_back)},

          {Way::kBack, Phase::kStay, "keep {from} open", stay(), nullptr, true},
          {Way::kBack, Phase::kDrop, "remove {to} from every member's configuration file", drop()}};
}

}  // namespace
}  // namespace store_move

model::StoreKind kind_of_section(const std::string& section) {
  if (section == "raft") return model::StoreKind::kEmbedded;
  return model::store_kind_of(section == "exhibitor" ? "zookeeper" : section);
}

StateMachine store_move_machine() {
  return {store_move::stages(), store_move::on_failure, store_move::conclude,
          [](const Operation& operation) { return "store move --to " + std::get<StoreMove>(operation.kind).to; },
          [](const Operation& operation) { return operation.phase != Phase::kDrop; }};
}

}  // namespace matriarch::operations
