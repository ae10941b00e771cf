#include "simulation/story.hpp"

#include <fmt/format.h>

#include "simulation/healing.hpp"

namespace matriarch::simulation {
namespace {

using Kind = ports::Request::Kind;

// Not what only waits for an answer that is on its way.
bool is_worth_telling(const model::Decision& decision) {
  static const std::set<std::string> tables{
      "leaderless",    "requested-race",    "race",      "promotion", "leader", "follower", "repair",
      "postgres-down", "store-unreachable", "take-over", "situation"};
  static const std::set<std::string> waits{"acquiring",
                                           "binding",
                                           "take-over-on-its-way",
                                           "lock-awaited",
                                           "won-but-not-seen",
                                           "asked-already",
                                           "sync-on-its-way",
                                           "await-members",
                                           "await-candidate",
                                           "former-leader-being-marked",
                                           "pg-control-unknown",
                                           "standby-still-starting",
                                           "comparison-before-start",
                                           "leader-not-ready-for-rewind",
                                           "leader-not-a-primary-yet"};
  return tables.contains(decision.table) && !waits.contains(decision.rule);
}

}  // namespace

// With the first seed that makes n1 the primary and, in a synchronous mode, n2 a synchronous standby.
void Story::begin(const std::string& settings) {
  Modes modes = plain_modes();
  const boost::json::object changes = boost::json::parse(settings).as_object();
  for (const auto& change : changes) modes.dynamic[change.key()] = change.value();
  modes.has_watchdogs = modes.needs_watchdog = modes.dynamic.erase("watchdog") > 0;
  modes.takes_over = settings.contains("takeover");
  modes.replays_slowly = modes.dynamic.erase("slow_replay") > 0;
  modes.spares_wal = modes.dynamic.erase("own_network_for_wal") > 0;
  for (std::uint64_t seed = first_seed_; seed < first_seed_ + 100; ++seed) {
    performance_ = std::make_unique<Performance>(Options{.seed = seed, .bugs = bugs_, .modes = modes});
    Scene& scene = performance_->scene;
    scene.stage.decided = [this, check = scene.stage.decided](NodeId node, const auto& seen, const auto& decision) {
      check(node, seen, decision);
      note(node, decision);
    };
    performance_->begin();
    pass(Milliseconds(30'000));
    told();
    const bool has_standby =
        !scene.configuration().synchronous() || scene.raft.cluster()->sync.is_voter(model::MemberName("n2"));
    if (what_is_not_healed(scene).empty() && scene.leader()->name() == "n1" && has_standby) return;
  }
  throw std::runtime_error("no seed brings this cluster up");
}

void Story::note(NodeId node, const model::Decision& decision) {
  if (std::exchange(last_rule_[node], decision.rule) == decision.rule) return;
  const std::string rule = fmt::format("n{} {}", node + 1, decision.rule);
  const bool note_has_reason = decision.says.ends_with("healthiest node") && !decision.notes.empty();
  if (fired_.insert(rule).second && is_worth_telling(decision))
    decisions_ += fmt::format("{:<29} {}\n", rule, note_has_reason ? decision.notes.front() : decision.says);
}

bool Story::pass(Milliseconds time, const std::string& until_rule) {
  const Instant end = performance_->scene.world.now() + time;
  while (!fired_.contains(until_rule) && performance_->step(end)) {
  }
  return fired_.contains(until_rule);
}

SimNode& Story::node_named(const std::string& name) {
  if (SimNode* node = performance_->scene.find(name)) return *node;
  throw std::runtime_error("no such node: " + name);
}

void Story::ask(ports::Request request) {
  Scene& scene = performance_->scene;
  const auto node = std::ranges::find_if(
      scene.nodes, [&](const auto& one) { return one->takes_requests() && scene.raft.is_in_touch(one->id()); });
  if (node == scene.nodes.end()) throw std::runtime_error("no node takes requests");
  (*node)->ask(std::move(request));
}

void Story::strike(const std::string& event, SimNode& node) {
  Scene& scene = performance_->scene;
  SimInstance& server = node.instance();
  const std::map<std::string, std::function<void()>> events{
      {"power-cut", [&] { node.power_cut(); }},
      {"boot", [&] { node.start_service(); }},
      {"kill-postgres", [&] { server.sigkill_all(); }},
      {"stop-postgres",
       [&] {
         server.troubles().refuses_start = true;
         server.sigkill_all();
       }},
      {"start-postgres", [&] { server.troubles().refuses_start = false; }},
      {"crash-backend",
       [&] { server.lose_a_child(bugs_.server_begins_anew ? AfterCrash::kShowsUnconfirmed : AfterCrash::kEnds); }},
      {"kill-agent", [&] { node.kill_agent(); }},
      {"pause-replay", [&] { server.troubles().receiver_lingers = true; }},
      {"slow-queries", [&] { server.troubles().status_is_slow = true; }},
      {"freeze", [&] { node.freeze(); }},
      {"thaw", [&] { node.thaw(); }},
      {"hang-agent", [&] { node.hang_agent(true); }},
      {"wake-agent", [&] { node.hang_agent(false); }},
      {"start-slowly-by-hand",
       [&] {
         server.troubles().start_takes = Milliseconds(5'000);
         server.start();
       }},
      {"promote-by-hand",
       [&] {
         scene.stage.promoted_by_hand.insert(node.id());
         server.promote();
       }},
      {"remove-watchdog", [&] { node.watchdog().is_there = false; }},
      {"isolate", [&] { scene.network.isolate(node.id(), scene.modes.nodes); }},
      {"delay-wal", [&] { server.troubles().receives_late = Milliseconds(900); }},
      {"snapshot", [&] { snapshots_[node.id()] = server.disk(); }},
      {"restore", [&] { server.put_back(snapshots_.at(node.id())); }},
      {"tag-nosync",
       [&] {
         node.tags()["nosync"] = true;
         node.ask({.kind = Kind::kReload});
       }},
      {"switchover-to",
       [&] {
         ask({.kind = Kind::kWriteFailover,
              .body = {{"leader", scene.raft.cluster()->leader.value().name.text}, {"member", node.name()}}});
       }},
      {"failover-to", [&] { ask({.kind = Kind::kWriteFailover, .body = {{"member", node.name()}}}); }},
  };
  if (!events.contains(event)) throw std::runtime_error("no such event: " + event);
  events.at(event)();
}

void Story::play(const std::string& line) {
  const std::size_t space = line.find(' ');
  const std::string event = line.substr(0, space), rest = space == std::string::npos ? "" : line.substr(space + 1);
  if (event == "cluster") return begin(rest);
  if (!performance_) throw std::runtime_error("a story begins with its cluster");
  Scene& scene = performance_->scene;
  if (event == "wait") {
    pass(Milliseconds(std::lround(std::stod(rest) * 1'000)));
  } else if (event == "until") {
    if (!pass(Milliseconds(60'000), rest)) throw std::runtime_error(rest + " never decided:\n" + told());
  } else if (event == "until-published") {
    const auto before = scene.raft.cluster()->status_revision;
    for (int step = 0; step < 1'000 && scene.raft.cluster()->status_revision == before; ++step) pass(Milliseconds(10));
  } else if (event == "configure") {
    ask({.kind = Kind::kPatchConfig, .body = boost::json::parse(rest).as_object()});
  } else if (event == "write-key") {
    scene.write_by_hand(rest.substr(0, rest.find(' ')), rest.substr(rest.find(' ') + 1));
  } else if (event == "save-store") {
    saved_store_ = scene.raft.machine().snapshot();
  } else if (event == "restore-store") {
    scene.restore_store(saved_store_);
  } else if (event == "reconnect") {
    scene.network.heal();
  } else {
    if (rest.empty()) throw std::runtime_error("no such event: " + event);
    std::istringstream names(rest);
    for (std::string name; names >> name;) strike(event, node_named(name));
  }
}

std::string Story::told() {
  Scene& scene = performance_->scene;
  std::string primaries;
  for (const auto& node : scene.nodes) {
    if (!node->instance().may_write()) continue;
    if (scene.stage.deposed.contains(node->name())) {
      primaries += fmt::format("=> {} still runs, fenced\n", node->name());
      continue;
    }
    const auto is_there = [&](const Commit& commit) {
      return scene.wal.includes(node->instance().disk().position, commit.position);
    };
    primaries += fmt::format("=> {} is the primary, {} confirmed commits\n", node->name(),
                             std::ranges::all_of(scene.wal.commits(), is_there) ? "with all" : "WITHOUT some");
  }
  fired_.clear();
  return std::exchange(decisions_, {}) + (primaries.empty() ? "=> no primary\n" : primaries);
}

}  // namespace matriarch::simulation
