// What goes wrong with a server and its disk. Each ends by itself, as an operator who is called would end it.
#include <algorithm>
#include <array>
#include <fmt/format.h>

#include "simulation/faults.hpp"
#include "simulation/healing.hpp"

namespace matriarch::simulation {
namespace {

constexpr Milliseconds kShort{1'000}, kLong{20'000}, kLonger{60'000};

// `begin` now, `end` after a while.
void trouble(Scene& scene, Random& dice, SimNode& node, std::string what, std::function<void(Troubles&)> begin, std::function<void(Troubles&)> end,
             Milliseconds longest = kLong) {
  scene.say(-1, fmt::format("{}: {}", node.name(), what));
  SimInstance& instance = scene.instance_of(node);
  begin(instance.troubles());
  scene.after(dice.between(kShort, longest), [&scene, &node, &instance, what = std::move(what), end = std::move(end)] {
    scene.say(-1, fmt::format("{}: no longer: {}", node.name(), what));
    end(instance.troubles());
  });
}

void slow_start(Scene& scene, Random& dice) {
  const Milliseconds takes = dice.between(Milliseconds(2'000), Milliseconds(12'000));
  SimNode& node = scene.target(dice);
  trouble(scene, dice, node, "PostgreSQL starts slowly", [takes](Troubles& t) { t.start_takes = takes; }, [](Troubles& t) { t.start_takes = {}; });
  if (dice.chance(0.7)) node.kill_postmaster();
}
void failing_start(Scene& scene, Random& dice) {
  SimNode& node = scene.target(dice);
  trouble(scene, dice, node, "PostgreSQL does not start", [](Troubles& t) { t.refuses_start = true; }, [](Troubles& t) { t.refuses_start = false; });
  if (dice.chance(0.7)) node.kill_postmaster();
}
void full_disk(Scene& scene, Random& dice) {
  trouble(scene, dice, scene.target(dice), "the disk is full", [](Troubles& t) { t.disk_is_full = true; }, [](Troubles& t) { t.disk_is_full = false; });
}
void stalled_disk(Scene& scene, Random& dice) {
  trouble(scene, dice, scene.target(dice), "the disk stalls", [](Troubles& t) { t.disk_stalls = true; }, [](Troubles& t) { t.disk_stalls = false; });
}
// All nodes share it.
void delay_archive(Scene& scene, Random& dice, Milliseconds by) {
  for (auto& node : scene.nodes) {
    trouble(scene, dice, *node, fmt::format("the archive answers in {} ms", by.count()), [by](Troubles& t) { t.archive_answers_in = by; },
            [](Troubles& t) { t.archive_answers_in = {}; });
  }
}
void slow_archive(Scene& scene, Random& dice) { delay_archive(scene, dice, Milliseconds(1'500)); }
void hanging_archive(Scene& scene, Random& dice) { delay_archive(scene, dice, std::chrono::hours(1)); }
void hanging_promotion(Scene& scene, Random& dice) {
  trouble(scene, dice, scene.target(dice), "recovery_end_command hangs", [](Troubles& t) { t.recovery_end_hangs = true; }, [](Troubles& t) { t.recovery_end_hangs = false; });
}
void hanging_pre_promote(Scene& scene, Random& dice) {
  trouble(scene, dice, scene.some_node(dice), "pre_promote hangs", [](Troubles& t) { t.pre_promote_hangs = true; }, [](Troubles& t) { t.pre_promote_hangs = false; }, kLonger);
}
// Mostly on the next primary, and often the primary is lost once a backlog has built up.
void slow_replay(Scene& scene, Random& dice) {
  const auto is_next = [&](const auto& node) { return scene.raft.cluster()->sync.is_voter(model::MemberName(node->name())); };
  const auto next = std::ranges::find_if(scene.nodes, is_next);
  SimNode& node = next != scene.nodes.end() && dice.chance(0.7) ? **next : scene.some_node(dice);
  const auto rate = static_cast<std::uint64_t>(dice.between(100, 1'500));
  trouble(scene, dice, node, fmt::format("replays {} bytes a second", rate), [&](Troubles&) { scene.instance_of(node).throttle_replay(rate); },
          [](Troubles& t) { t.slow_replay_at.reset(); }, kLonger);
  SimNode* primary = scene.leader();
  if (primary == nullptr || dice.chance(0.4)) return;
  const Milliseconds lost_after = dice.between(Milliseconds(2'000), Milliseconds(10'000));
  scene.after(lost_after, [&scene, primary] {
    scene.say(-1, primary->name() + ": power cut");
    primary->power_cut();
  });
  scene.after(lost_after + dice.between(kShort, kLong), [primary] { primary->start_service(); });
}
void hanging_replay(Scene& scene, Random& dice) {
  SimNode& node = scene.some_node(dice);
  trouble(scene, dice, node, "replay hangs", [&](Troubles&) { scene.instance_of(node).hang_replay(); }, [](Troubles& t) { t.replay_hangs_at.reset(); }, kLonger);
}
void refused_commits(Scene& scene, Random& dice) {
  using enum model::TroubleKind;
  constexpr std::array kKinds{kTablespaceFull, kNoInodes, kDatabaseClosed, kSharedMemoryLost, kCannotFork};
  const auto kind = kKinds.at(static_cast<std::size_t>(dice.between(0, static_cast<int>(kKinds.size()) - 1)));
  trouble(scene, dice, scene.target(dice), "commits fail: " + model::name_of(kind), [kind](Troubles& t) { t.refuses_commits = kind; },
          [](Troubles& t) { t.refuses_commits.reset(); });
}
void lost_large_packets(Scene& scene, Random& dice) {
  trouble(scene, dice, scene.target(dice), "its large packets are lost", [](Troubles& t) { t.loses_large_packets = true; }, [](Troubles& t) { t.loses_large_packets = false; });
}
void slow_status(Scene& scene, Random& dice) {
  trouble(scene, dice, scene.target(dice), "status queries are slow", [](Troubles& t) { t.status_is_slow = true; }, [](Troubles& t) { t.status_is_slow = false; });
}
// Somebody stops PostgreSQL's processes, as with a debugger.
void suspended_server(Scene& scene, Random& dice) {
  SimNode& node = scene.target(dice);
  if (node.is_frozen() || !scene.instance_of(node).is_running()) return;
  scene.say(-1, node.name() + ": PostgreSQL is suspended");
  scene.instance_of(node).freeze(true);
  scene.after(dice.between(kShort, kLong), [&scene, &node] {
    scene.say(-1, node.name() + ": PostgreSQL goes on");
    node.resume_server();
  });
}
void suspended_checkpointer(Scene& scene, Random& dice) {
  trouble(scene, dice, scene.target(dice), "the checkpointer is suspended", [](Troubles& t) { t.checkpointer_is_stopped = true; }, [](Troubles& t) { t.checkpointer_is_stopped = false; });
}
void suspended_senders(Scene& scene, Random& dice) {
  trouble(scene, dice, scene.target(dice), "WAL senders are suspended", [](Troubles& t) { t.senders_are_stopped = true; }, [](Troubles& t) { t.senders_are_stopped = false; });
}
// It is killed for want of memory, say.
void crashed_child(Scene& scene, Random& dice) {
  SimNode& node = scene.target(dice);
  // In a pause it begins anew by itself, and what it shows then is no promise (docs/troubleshooting.md).
  const bool may_begin_anew = !scene.configuration().synchronous_mode_strict || node.is_paused();
  const auto afterwards = may_begin_anew ? AfterCrash::kBeginsAnew : scene.stage.bugs.server_begins_anew ? AfterCrash::kShowsUnconfirmed : AfterCrash::kEnds;
  const auto crash = [&scene, &node, afterwards] {
    scene.say(-1, node.name() + ": a server process crashes");
    scene.instance_of(node).lose_a_child(afterwards);
  };
  if (may_begin_anew || dice.chance(0.5)) return crash();
  scene.say(-1, node.name() + ": isolated");  // so that commits wait when it comes
  scene.network.isolate(node.id(), scene.modes.nodes);
  scene.after(Milliseconds(300), crash);
  scene.after(2 * scene.longest_ttl + Milliseconds(3'000), [&scene] { scene.network.heal(); });
}
void failing_promotion(Scene& scene, Random& dice) {
  trouble(scene, dice, scene.some_node(dice), "promotions fail", [](Troubles& t) { t.refuses_promotion = true; }, [](Troubles& t) { t.refuses_promotion = false; });
  if (SimNode* leader = scene.leader(); leader && dice.chance(0.7)) leader->kill_postmaster();
}
void slow_pre_promote(Scene& scene, Random& dice) {
  trouble(scene, dice, scene.some_node(dice), "pre_promote takes long", [](Troubles& t) { t.pre_promote_is_slow = true; }, [](Troubles& t) { t.pre_promote_is_slow = false; });
  if (SimNode* leader = scene.leader(); leader && dice.chance(0.5)) leader->kill_postmaster();
}
void failing_pre_promote(Scene& scene, Random& dice) {
  trouble(scene, dice, scene.some_node(dice), "pre_promote fails", [](Troubles& t) { t.pre_promote_fails = true; }, [](Troubles& t) { t.pre_promote_fails = false; });
  if (SimNode* leader = scene.leader(); leader && dice.chance(0.7)) leader->kill_postmaster();
}
void lagging_standby(Scene& scene, Random& dice) {
  const Milliseconds late = dice.between(Milliseconds(200), Milliseconds(5'000));
  trouble(scene, dice, scene.some_node(dice), fmt::format("WAL arrives {} ms late", late.count()), [late](Troubles& t) { t.receives_late = late; },
          [](Troubles& t) { t.receives_late = {}; });
}
// Behind, and past every switch of timelines a moment later than the others.
void late_archive(Scene& scene, Random& dice) {
  const Milliseconds late = dice.between(Milliseconds(100), Milliseconds(3'000));
  SimNode& node = scene.some_node(dice);
  trouble(scene, dice, node, fmt::format("WAL comes from the archive alone, {} ms late", late.count()), [late](Troubles& t) { t.archive_is_late = late; },
          [](Troubles& t) { t.archive_is_late = {}; });
  scene.instance_of(node).reconnect();
}
// As in a container whose first process is no init.
void unreaped_postmaster(Scene& scene, Random& dice) {
  SimNode& node = scene.target(dice);
  trouble(scene, dice, node, "nobody reaps dead processes", [](Troubles& t) { t.nobody_reaps = true; }, [](Troubles& t) { t.nobody_reaps = false; });
  if (dice.chance(0.8)) node.kill_postmaster();
}
void refused_rewind(Scene& scene, Random& dice) {
  SimNode& node = scene.target(dice);
  trouble(scene, dice, node, "pg_rewind is refused what it asks for", [](Troubles& t) { t.rewind_is_refused = true; }, [](Troubles& t) { t.rewind_is_refused = false; });
  if (dice.chance(0.8)) node.kill_postmaster();
}
void paused_replay(Scene& scene, Random& dice) {
  trouble(scene, dice, scene.some_node(dice), "the server pauses replay", [](Troubles& t) { t.replay_is_paused = true; }, [](Troubles& t) { t.replay_is_paused = false; });
}

// They matter only when the primary changes.
void move_the_primary(Scene& scene, Random& dice) {
  SimNode* leader = scene.leader();
  if (!leader || !leader->answers_peers()) return;
  if (dice.chance(0.3)) return leader->kill_postmaster();
  leader->ask({.kind = ports::Request::Kind::kWriteFailover, .body = {{"leader", leader->name()}}});
}
void held_replay(Scene& scene, Random& dice) {
  for (auto& node : scene.nodes) {
    if (dice.chance(0.3)) continue;
    trouble(scene, dice, *node, "a reader holds up replay", [&](Troubles&) { scene.instance_of(*node).hold_replay(); }, [](Troubles& t) { t.reader_holds_replay_at.reset(); });
  }
  move_the_primary(scene, dice);
}
void held_stop(Scene& scene, Random& dice) {
  const auto who = dice.chance(0.5) ? &Troubles::consumer_holds_stop : &Troubles::session_is_stuck;
  trouble(scene, dice, scene.target(dice), "a client would hold up a stop", [who](Troubles& t) { t.*who = true; }, [who](Troubles& t) { t.*who = false; });
  move_the_primary(scene, dice);
}

// What is removed can be copied from the others, as long as they are complete.
void removed_data(Scene& scene, Random& dice) {
  SimNode& node = scene.target(dice);
  const bool is_one_gone = std::any_of(scene.instances.begin(), scene.instances.end(), [](const auto& instance) { return instance->troubles().data_is_gone; });
  if (is_one_gone || !what_is_not_healed(scene).empty()) return;
  scene.say(-1, node.name() + ": somebody removes the data directory");
  SimInstance& instance = scene.instance_of(node);
  instance.troubles().data_is_gone = true;
  if (dice.chance(0.5)) node.kill_postmaster();
}
// A backup or snapshot is put in place of the data. The others have what is missing: nobody else is in need.
void older_copy(Scene& scene, Random& dice) {
  SimNode& node = scene.target(dice);
  const SimInstance::Disk copy = scene.instance_of(node).disk();
  const Milliseconds off = dice.between(Milliseconds(10), Milliseconds(5'000));
  if (!copy.initialized || !what_is_not_healed(scene).empty()) return;
  scene.after(dice.between(Milliseconds(500), Milliseconds(8'000)), [&scene, &node, copy, off] {
    const bool is_alone = scene.leader() == &node && scene.configuration().synchronous() && scene.raft.cluster()->sync.voters.empty();
    const bool is_another_back = std::any_of(scene.instances.begin(), scene.instances.end(), [](const auto& instance) { return instance->has_gone_back(); });
    // What was written since the leader last told of positions nobody can miss: such a copy is younger than a loop_wait.
    const auto cluster = scene.raft.cluster();
    const auto told = model::published_position(*cluster, model::MemberName(node.name())).value_or(cluster->status.optime);
    if (scene.configuration().pause || model::reaches({copy.position.lsn}, told)) return;
    if (scene.faults_are_over || is_alone || is_another_back || !scene.instance_of(node).disk().initialized) return;
    scene.say(-1, node.name() + ": power cut, and its data comes back from an older copy");
    node.power_cut();
    scene.instance_of(node).put_back(copy);
    scene.after(off, [&node] { node.start_service(); });
  });
}
// Power fails everywhere, and one node comes back from a snapshot that no published position gives away.
void recent_copy(Scene& scene, Random& dice) {
  const auto is_sound = [&scene] {
    const auto may_lead = [&](const auto& node) { return !model::Tags{.custom = node->tags()}.nofailover() && !scene.instance_of(*node).has_gone_back(); };
    return what_is_not_healed(scene).empty() && scene.configuration().synchronous() && !scene.configuration().pause && !scene.faults_are_over &&
           scene.modes.patronis.empty() && !scene.modes.needs_watchdog && std::ranges::all_of(scene.nodes, may_lead);
  };
  if (!is_sound()) return;
  SimNode& restored = scene.target(dice);
  scene.ambushes.clear();
  scene.no_faults_before = scene.world.now() + Milliseconds(15'000);
  const Milliseconds age = dice.between(Milliseconds(100), Milliseconds(600));
  scene.after(age, [&scene, &restored, is_sound, dice, copy = scene.instance_of(restored).disk()]() mutable {
    if (!is_sound()) return;
    scene.say(-1, "power cut everywhere, and " + restored.name() + " comes back from a snapshot");
    for (auto& node : scene.nodes) {
      node->power_cut();
      scene.after(dice.between(Milliseconds(100), Milliseconds(8'000)), [&node] { node->start_service(); });
    }
    scene.instance_of(restored).put_back(copy);
    // An earlier fault keeps a member away for longer than it is waited for.
    scene.after(Milliseconds(14'000), [&scene, &restored] {
      if (scene.instance_of(restored).has_gone_back()) scene.stage.promises_are_in_doubt = true;
    });
  });
}
// No standby is synchronous, and the snapshot may be newer than all that was published.
void lone_primary_restored(Scene& scene, Random& dice) {
  SimNode* primary = scene.leader();
  if (!what_is_not_healed(scene).empty() || !scene.configuration().synchronous() || !scene.modes.patronis.empty()) return;
  scene.say(-1, "every member is tagged nosync");
  for (auto& node : scene.nodes) {
    if (!node->tags().emplace("nosync", true).second) continue;
    node->ask({.kind = ports::Request::Kind::kReload});
    scene.after(Milliseconds(8'000), [&node] {
      node->tags().erase("nosync");
      node->ask({.kind = ports::Request::Kind::kReload});
    });
  }
  const auto is_alone = [&scene, primary] {
    return scene.leader() == primary && scene.instance_of(*primary).may_write() && scene.raft.cluster()->sync.voters.empty() &&
           !scene.configuration().pause && !scene.faults_are_over;
  };
  const Milliseconds age = dice.between(Milliseconds(100), Milliseconds(600)), off = dice.between(Milliseconds(10), Milliseconds(5'000));
  scene.after(Milliseconds(2'000), [&scene, primary, is_alone, age, off] {
    if (!is_alone()) return;
    scene.after(age, [&scene, primary, is_alone, off, copy = scene.instance_of(*primary).disk()] {
      if (!is_alone() || !scene.wal.missing(copy.position).empty()) return;
      scene.say(-1, primary->name() + ": power cut, and it comes back from a snapshot");
      primary->power_cut();
      scene.instance_of(*primary).put_back(copy);
      scene.after(off, [primary] { primary->start_service(); });
    });
  });
}
void unreadable_data(Scene& scene, Random& dice) {
  SimNode& node = scene.target(dice);
  trouble(scene, dice, node, "the data directory cannot be read", [](Troubles& t) { t.data_is_unreadable = true; }, [](Troubles& t) { t.data_is_unreadable = false; });
  if (dice.chance(0.5)) node.kill_postmaster();
}
void unreadable_control(Scene& scene, Random& dice) {
  SimNode& node = scene.target(dice);
  trouble(scene, dice, node, "pg_control cannot be read", [](Troubles& t) { t.control_is_unreadable = true; }, [](Troubles& t) { t.control_is_unreadable = false; });
  if (dice.chance(0.7)) node.kill_postmaster();
  if (dice.chance(0.5)) node.kill_agent();
  if (dice.chance(0.5) && node.answers_peers()) node.ask({.kind = ports::Request::Kind::kReinitialize});
}

void watchdog_missing(Scene& scene, Random& dice) {
  SimNode& node = scene.target(dice);
  if (!node.watchdog().is_there) return;
  scene.say(-1, node.name() + ": the watchdog device is gone");
  node.watchdog().is_there = false;
  scene.after(dice.between(kShort, kLong), [&node] { node.watchdog().is_there = true; });
}

// Somebody sets the wall clock, or a virtual machine is found to have been paused.
void clock_jump(Scene& scene, Random& dice) {
  SimNode& node = scene.target(dice);
  const Milliseconds longest{dice.chance(0.5) ? 3'000 : 3'600'000};
  Milliseconds by = dice.between(Milliseconds(100), longest);
  if (dice.chance(0.5)) by = -by;
  scene.say(-1, fmt::format("{}: the wall clock jumps by {} ms", node.name(), by.count()));
  node.set_wall_clock(by);
}

}  // namespace

const std::vector<Fault>& postgres_faults() {
  static const std::vector<Fault> faults{
      {"slow start", slow_start},
      {"failing start", failing_start},
      {"full disk", full_disk},
      {"stalled disk", stalled_disk},
      {"slow status queries", slow_status},
      {"suspended server", suspended_server},
      {"suspended checkpointer", suspended_checkpointer},
      {"suspended WAL senders", suspended_senders},
      {"crashed server process", crashed_child},
      {"older copy", older_copy},
      {"recent copy", recent_copy},
      {"lone primary restored", lone_primary_restored},
      {"failing promotion", failing_promotion},
      {"hanging promotion", hanging_promotion},
      {"failing pre_promote", failing_pre_promote},
      {"slow pre_promote", slow_pre_promote},
      {"hanging pre_promote", hanging_pre_promote},
      {"hanging replay", hanging_replay},
      {"slow replay", slow_replay},
      {"refused commits", refused_commits},
      {"lost large packets", lost_large_packets},
      {"lagging standby", lagging_standby},
      {"late archive", late_archive},
      {"slow archive", slow_archive},
      {"hanging archive", hanging_archive},
      {"unreaped postmaster", unreaped_postmaster},
      {"refused rewind", refused_rewind},
      {"paused replay", paused_replay},
      {"held replay", held_replay},
      {"held stop", held_stop},
      {"removed data", removed_data},
      {"unreadable data", unreadable_data},
      {"unreadable control file", unreadable_control},
      {"watchdog missing", watchdog_missing},
      {"clock jump", clock_jump},
  };
  return faults;
}

}  // namespace matriarch::simulation
