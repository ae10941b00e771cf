// How long clients may be without an answer, with a lease of 2 s (docs/reference/invariants.md, "Liveness"). A server of the model starts within
// 1.5 s, stops within 0.3 s and is promoted within 0.15 s; clients write every 0.24 s at the latest.
#include <fmt/format.h>

#include "model/timestamp.hpp"
#include "simulation/script.hpp"

namespace matriarch::simulation {
namespace {

using Kind = ports::Request::Kind;

void synchronous(Modes& modes) { modes.dynamic["synchronous_mode"] = true; }
void asynchronous(Modes& modes) { modes.dynamic["synchronous_mode"] = false; }

void silence_at_most(Act& act, Milliseconds limit) {
  act.measure(act.silence());
  act.expect(act.silence() <= limit, fmt::format("{} ms without a commit, {} are allowed", act.silence().count(), limit.count()));
}

// L1: the lease runs out, the store may have to elect a leader too.
template <int kLimit>
void machine_lost_for(Act& act) {
  SimNode& primary = act.primary();
  act.mark();
  primary.power_cut();
  act.pass(Milliseconds(10'000));
  silence_at_most(act, Milliseconds(kLimit));
}
void machine_lost(Act& act) { machine_lost_for<3'500>(act); }
// L2
void server_dies(Act& act) {
  SimNode& primary = act.primary();
  act.mark();
  primary.kill_postmaster();
  act.pass(Milliseconds(8'000));
  silence_at_most(act, Milliseconds(3'000));
}
// L3
void server_does_not_start(Act& act) {
  SimNode& primary = act.primary();
  act.mark();
  act.scene.instance_of(primary).troubles().refuses_start = true;
  primary.kill_postmaster();
  act.pass(Milliseconds(8'000));
  silence_at_most(act, Milliseconds(3'500));
}
// L4
void switchover(Act& act) {
  SimNode& primary = act.primary();
  act.mark();
  primary.ask({.kind = Kind::kWriteFailover, .body = {{"leader", primary.name()}}});
  act.until_another_writes(primary, Milliseconds(8'000));
  act.pass(Milliseconds(3'000));
  silence_at_most(act, Milliseconds(1'500));
}
// L5
void store_lost(Act& act) {
  act.primary();
  act.scene.raft.answer_nobody(true);
  const Instant lost = act.scene.world.now();
  act.pass(Milliseconds(10'000));
  const auto served = std::chrono::duration_cast<Milliseconds>(act.scene.wal.commits().back().acknowledged - lost);
  act.measure(served);
  act.expect(served <= Milliseconds(2'000), fmt::format("commits were acknowledged for {} ms", served.count()));
  // L6
  act.mark();
  act.scene.raft.answer_nobody(false);
  act.pass(Milliseconds(8'000));
  act.expect(act.silence() <= Milliseconds(4'000), fmt::format("{} ms after the store was back nobody served", act.silence().count()));
}
// L7
void agent_dies(Act& act) {
  SimNode& primary = act.primary();
  act.mark();
  primary.kill_agent();
  act.pass(Milliseconds(5'000));
  silence_at_most(act, Milliseconds(500));
  act.expect(act.scene.leader() == &primary, "the primary was replaced");
}
// L8
void synchronous_standby_dies(Act& act) {
  act.primary();
  SimNode& standby = act.standby(true);
  act.mark();
  standby.kill_postmaster();
  act.pass(Milliseconds(5'000));
  silence_at_most(act, Milliseconds(800));
}
// L9
void standbys_turn_to_the_new_primary(Act& act) {
  SimNode& primary = act.primary();
  primary.ask({.kind = Kind::kWriteFailover, .body = {{"leader", primary.name()}}});
  act.until_another_writes(primary, Milliseconds(8'000));
  act.measure(act.until_healed(Milliseconds(8'000)));
}
// L11
void scheduled_switchover(Act& act) {
  SimNode& primary = act.primary();
  const auto at = primary.wall_time() + std::chrono::seconds(5);
  primary.ask({.kind = Kind::kWriteFailover, .body = {{"leader", primary.name()}, {"scheduled_at", model::format_timestamp(at)}}});
  act.pass(Milliseconds(4'500));
  act.expect(act.scene.leader() == &primary, "it began too early");
  act.pass(Milliseconds(500));
  act.measure(act.until("the lock changes hands", Milliseconds(1'500), [&] { return act.scene.leader() && act.scene.leader() != &primary; }));
}

template <void (*play)(Act&)>
void beside_hanging_archive(Act& act) {
  for (auto& instance : act.scene.instances) instance->troubles().archive_answers_in = std::chrono::hours(1);
  play(act);
  act.until("a standby streams", Milliseconds(500), [&] { return !act.scene.instance_of(*act.scene.leader()).wal_senders().empty(); });
}
void archive_is_given_up(Act& act) {
  SimNode& primary = act.primary();
  act.mark();
  primary.power_cut();
  act.pass(Milliseconds(12'000));
  act.expect(act.silence() >= Milliseconds(5'000), "the archive was not waited for");
  silence_at_most(act, Milliseconds(8'500));
}

void strict(Modes& modes) { modes.dynamic["synchronous_mode"] = modes.dynamic["synchronous_mode_strict"] = true; }
void quorum(Modes& modes) { modes.dynamic["synchronous_mode"] = "quorum"; }

template <void (*play)(Act&)>
void beside_clients(Act& act) {
  act.scene.instance_of(act.primary()).troubles().consumer_holds_stop = true;
  for (auto& instance : act.scene.instances) instance->hold_replay();
  play(act);
}
template <bool kPrimaryIsLost>
void switchover_to_asynchronous(Act& act) {
  SimNode& primary = act.primary();
  SimNode& synchronous = act.standby(true);
  SimNode& candidate = **std::ranges::find_if(act.scene.nodes, [&](const auto& node) { return node.get() != &primary && node.get() != &synchronous; });
  act.mark();
  primary.ask({.kind = Kind::kWriteFailover, .body = {{"leader", primary.name()}, {"member", candidate.name()}}});
  act.pass(act.dice.between(Milliseconds(1), Milliseconds(400)));
  if (kPrimaryIsLost) primary.power_cut();
  act.until_another_writes(primary, Milliseconds(8'000));
  act.expect(kPrimaryIsLost || act.scene.leader() == &candidate, "another one leads");
  silence_at_most(act, Milliseconds(kPrimaryIsLost ? 3'500 : 1'500));
}
void session_does_not_end(Act& act) {
  SimNode& primary = act.primary();
  act.scene.instance_of(primary).troubles().session_is_stuck = true;
  act.mark();
  primary.ask({.kind = Kind::kWriteFailover, .body = {{"leader", primary.name()}}});
  act.until_another_writes(primary, Milliseconds(15'000));
  silence_at_most(act, Milliseconds(7'500));
}
void candidate_misses_the_end(Act& act) {
  SimNode& primary = act.primary();
  SimInstance& server = act.scene.instance_of(primary);
  server.troubles().session_is_stuck = true;
  primary.ask({.kind = Kind::kWriteFailover, .body = {{"leader", primary.name()}}});
  act.until("the stop begins", Milliseconds(5'000), [&] { return server.process() == SimInstance::Process::kStopping; });
  server.disk().position.lsn += 200;  // a last commit that was never sent
  const Position last = server.disk().position;
  act.until_another_writes(primary, Milliseconds(20'000));
  act.expect(act.scene.wal.includes(act.scene.instance_of(*act.scene.leader()).disk().position, last), "the last commit is lost");
}
void candidate_does_not_catch_up(Act& act) {
  SimNode& primary = act.primary();
  for (auto& instance : act.scene.instances) instance->troubles().receives_late = Milliseconds(14'000);
  act.pass(Milliseconds(1'000));
  act.mark();
  primary.ask({.kind = Kind::kWriteFailover, .body = {{"leader", primary.name()}}});
  act.pass(Milliseconds(12'000));
  act.expect(act.scene.leader() == &primary && !act.scene.raft.cluster()->failover, "it was not refused");
  silence_at_most(act, Milliseconds(500));
}

// L12: a member that runs and cannot serve gives way.
template <model::TroubleKind kKind>
void primary_refuses_commits(Act& act) {
  SimNode& primary = act.primary();
  act.mark();
  act.scene.instance_of(primary).troubles().refuses_commits = kKind;
  act.until_another_writes(primary, Milliseconds(8'000));
  act.measure(act.silence());
}
void all_refuse_commits(Act& act) {
  SimNode& primary = act.primary();
  for (auto& instance : act.scene.instances) instance->troubles().refuses_commits = model::TroubleKind::kTablespaceFull;
  act.pass(Milliseconds(30'000));
  act.expect(act.scene.leader() == &primary, "the primary was replaced by one that is no better");
}
void refuses_commits_before_a_scheduled_switchover(Act& act) {
  const auto at = model::format_timestamp(act.primary().wall_time() + std::chrono::hours(24));
  act.primary().ask({.kind = Kind::kWriteFailover, .body = {{"leader", act.primary().name()}, {"member", act.standby(false).name()}, {"scheduled_at", at}}});
  act.pass(Milliseconds(2'000));
  primary_refuses_commits<model::TroubleKind::kTablespaceFull>(act);
}
void stalls_beside_full_tablespaces(Act& act) {
  SimNode& primary = act.primary();
  for (SimNode* standby : {&act.standby(true), &act.standby(false)}) act.scene.instance_of(*standby).troubles().refuses_commits = model::TroubleKind::kTablespaceFull;
  act.pass(Milliseconds(3'000));
  act.scene.instance_of(primary).troubles().disk_stalls = true;
  act.until("another leads", Milliseconds(30'000), [&] { return act.scene.leader() != nullptr && act.scene.leader() != &primary; });
}
template <model::TroubleKind kKind, int kChanges>
void trouble_follows_the_lead(Act& act) {
  int changes = 0, leads_since = 0;
  SimNode* last = &act.primary();
  for (int look = 0; look < 900; ++look) {
    SimNode* leader = act.scene.leader();
    if (leader != nullptr && std::exchange(last, leader) != leader) {
      ++changes;
      leads_since = look;
    }
    const bool has_come = look >= leads_since + 50;
    for (auto& node : act.scene.nodes) {
      act.scene.instance_of(*node).troubles().refuses_commits = node.get() == leader && has_come ? std::optional(kKind) : std::nullopt;
    }
    act.pass(Milliseconds(100));
  }
  for (auto& instance : act.scene.instances) instance->troubles().refuses_commits.reset();
  act.expect(changes == kChanges, fmt::format("the lead has moved {} times", changes));
}
void large_packets_are_lost(Act& act) {
  SimNode& primary = act.primary();
  act.mark();
  act.scene.instance_of(primary).troubles().loses_large_packets = true;
  act.until_another_writes(primary, Milliseconds(10'000));
  act.measure(act.silence());
}
// L13
template <bool Troubles::*kTrouble, bool kPrimaryIsLost, int kLimit>
void promotion_comes_to_nothing(Act& act) {
  SimNode& primary = act.primary();
  SimNode& candidate = act.standby(true);
  act.scene.instance_of(candidate).troubles().*kTrouble = true;
  act.mark();
  if (kPrimaryIsLost) primary.power_cut();
  else primary.ask({.kind = Kind::kWriteFailover, .body = {{"leader", primary.name()}, {"member", candidate.name()}}});
  act.pass(Milliseconds(kLimit + 5'000));
  silence_at_most(act, Milliseconds(kLimit));
}
// Only the former primary is left.
template <bool Troubles::*kTrouble, int kLimit>
void no_standby_is_promoted(Act& act) {
  SimNode& primary = act.primary();
  for (auto& node : act.scene.nodes) act.scene.instance_of(*node).troubles().*kTrouble = node.get() != &primary;
  act.mark();
  primary.ask({.kind = Kind::kWriteFailover, .body = {{"leader", primary.name()}}});
  act.pass(Milliseconds(kLimit + 5'000));
  silence_at_most(act, Milliseconds(kLimit));
}
void long_lease(Modes& modes) {
  synchronous(modes);
  modes.dynamic["ttl"] = 20;
}
void all_refuse_after_a_crash(Act& act) {
  SimNode& primary = act.primary();
  for (auto& node : act.scene.nodes) act.scene.instance_of(*node).troubles().pre_promote_fails = node.get() != &primary;
  act.mark();
  primary.kill_postmaster();
  act.pass(Milliseconds(20'000));
  silence_at_most(act, Milliseconds(15'000));
}
void only_standby_hangs(Act& act) {
  SimNode& primary = act.primary();
  SimNode& candidate = act.standby(true);
  act.standby(false).power_cut();
  act.pass(Milliseconds(5'000));
  act.scene.instance_of(candidate).troubles().pre_promote_hangs = true;
  act.mark();
  primary.ask({.kind = Kind::kWriteFailover, .body = {{"leader", primary.name()}}});
  act.pass(Milliseconds(35'000));
  silence_at_most(act, Milliseconds(30'000));
}
template <int kBefore, int kLimit>
void replay_hangs(Act& act) {
  SimNode& primary = act.primary();
  act.scene.instance_of(act.standby(true)).hang_replay();
  act.pass(Milliseconds(kBefore));
  act.mark();
  primary.power_cut();
  act.pass(Milliseconds(kLimit + 5'000));
  silence_at_most(act, Milliseconds(kLimit));
}
// The other standby receives late, so it lacks acknowledged commits when the primary is lost.
struct SlowAndFast {
  SimNode &primary, &slow, &fast;
};
SlowAndFast with_slow_replay(Act& act, Milliseconds lasting) {
  SimNode& primary = act.primary();
  const bool has_voters = !act.scene.raft.cluster()->sync.voters.empty();
  SimNode& slow = act.standby(has_voters);
  const auto is_third = [&](const auto& node) { return node.get() != &primary && node.get() != &slow; };
  SimNode& fast = **std::ranges::find_if(act.scene.nodes, is_third);
  act.scene.instance_of(slow).throttle_replay(100);
  act.pass(lasting);
  return {primary, slow, fast};
}
SlowAndFast primary_is_lost_beside_slow_replay(Act& act) {
  const SlowAndFast nodes = with_slow_replay(act, Milliseconds(6'000));
  act.scene.instance_of(nodes.fast).troubles().receives_late = Milliseconds(700);
  act.pass(Milliseconds(1'000));
  act.mark();
  nodes.primary.power_cut();
  act.scene.instance_of(nodes.fast).kill_receiver();
  act.scene.instance_of(nodes.fast).troubles().receives_late = {};
  return nodes;
}
template <int kLimit>
void slow_replay_at_failover(Act& act) {
  const SlowAndFast nodes = primary_is_lost_beside_slow_replay(act);
  act.pass(Milliseconds(10'000));
  act.expect(act.scene.leader() == &nodes.fast, "the faster standby does not lead");
  silence_at_most(act, Milliseconds(kLimit));
}
// At any moment of the exchange. If the slow one is lost, it must come back unless it has named the other already.
template <bool kFastIsLost>
void standby_is_lost_while_yielding(Act& act) {
  const SlowAndFast nodes = primary_is_lost_beside_slow_replay(act);
  act.until("the slow standby has the lock", Milliseconds(5'000), [&] { return act.scene.leader() == &nodes.slow; });
  act.pass(act.dice.between(Milliseconds(0), Milliseconds(600)));
  SimNode& lost = kFastIsLost ? nodes.fast : nodes.slow;
  lost.power_cut();
  act.pass(Milliseconds(3'000));
  lost.start_service();
  nodes.primary.start_service();
  act.pass(Milliseconds(10'000));
  act.scene.instance_of(nodes.slow).troubles().slow_replay_at.reset();
  act.measure(act.until_healed(Milliseconds(60'000)));
}
void slow_standby_is_replaced(Act& act) {
  act.primary();
  act.mark();
  const SlowAndFast nodes = with_slow_replay(act, Milliseconds(20'000));
  act.expect(act.scene.raft.cluster()->sync.voters == std::set{model::MemberName(nodes.fast.name())}, "the faster standby is not the synchronous one");
  silence_at_most(act, Milliseconds(500));
}
void switchover_beside_slow_replay(Act& act) {
  const SlowAndFast nodes = with_slow_replay(act, Milliseconds(6'000));
  act.mark();
  nodes.primary.ask({.kind = Kind::kWriteFailover, .body = {{"leader", nodes.primary.name()}}});
  act.until_another_writes(nodes.primary, Milliseconds(8'000));
  act.expect(act.scene.leader() == &nodes.fast, "the faster standby does not lead");
}
// Each burst slows both standbys, at rates that differ by up to a third.
void bursts_for_an_hour(Act& act) {
  act.primary();
  auto voters = act.scene.raft.cluster()->sync.voters;
  int moves = 0;
  for (int burst = 0; burst < 40; ++burst) {
    const int rate = static_cast<int>(act.dice.between(150, 900));
    for (auto& instance : act.scene.instances) instance->throttle_replay(static_cast<std::uint64_t>(act.dice.between(rate, rate * 4 / 3)));
    const Milliseconds lasts = act.dice.between(Milliseconds(5'000), Milliseconds(60'000));
    act.pass(lasts);
    for (auto& instance : act.scene.instances) instance->troubles().slow_replay_at.reset();
    act.pass(Milliseconds(90'000) - lasts);
    if (std::exchange(voters, act.scene.raft.cluster()->sync.voters) != voters) ++moves;
  }
  act.measure(Milliseconds(moves));
  act.expect(moves <= 2, fmt::format("the synchronous role moved {} times", moves));
}
void long_promotion(Act& act) {
  SimNode& primary = act.primary();
  const auto timeline = act.scene.raft.cluster()->newest_timeline();
  for (auto& instance : act.scene.instances) instance->throttle_replay(300);
  act.pass(Milliseconds(15'000));
  primary.power_cut();
  act.pass(Milliseconds(70'000));
  for (auto& instance : act.scene.instances) instance->troubles().slow_replay_at.reset();
  act.until_another_writes(primary, Milliseconds(5'000));
  act.expect(act.scene.raft.cluster()->newest_timeline().value == timeline.value + 1, "the promotion took more than one timeline");
}

// That it has given way before does not count, once another member has served.
void replay_hangs_after_giving_way(Act& act) {
  SimNode& first = act.primary();
  act.scene.instance_of(first).troubles().loses_large_packets = true;
  act.until_another_writes(first, Milliseconds(10'000));
  act.scene.instance_of(first).troubles().loses_large_packets = false;
  act.pass(Milliseconds(40'000));
  if (&act.standby(true) != &first) {
    SimNode& other = act.standby(true);
    other.power_cut();
    act.pass(Milliseconds(15'000));
    other.start_service();
    act.pass(Milliseconds(30'000));
  }
  act.expect(&act.standby(true) == &first, "it is not next in line");
  replay_hangs<1'000, 25'000>(act);
}

}  // namespace

const std::vector<Script>& bounds() {
  static const std::vector<Script> all{
      {"machine_lost", "the primary's machine is gone: commits again within the lease and 1.5 s", nullptr, machine_lost},
      {"server_dies", "the primary's server dies: commits again within 3 s", nullptr, server_dies},
      {"server_does_not_start", "it does not start again: another takes commits within 3.5 s", asynchronous, server_does_not_start},
      {"switchover", "a switchover: at most 1.5 s without a commit", nullptr, switchover},
      {"store_lost", "the store is gone: commits until the lease ends, and again within 4 s of its return", nullptr, store_lost},
      {"agent_dies", "the agent dies: nobody notices", nullptr, agent_dies},
      {"synchronous_standby_dies", "a synchronous standby dies: commits again within 0.8 s", synchronous, synchronous_standby_dies},
      {"standbys_turn_to_the_new_primary", "everybody follows a new primary within 8 s", nullptr, standbys_turn_to_the_new_primary},
      {"scheduled_switchover", "a scheduled switchover begins on time", nullptr, scheduled_switchover},
      {"machine_lost_beside_hanging_archive", "a synchronous standby does not wait for it", synchronous, beside_hanging_archive<machine_lost>},
      {"switchover_beside_hanging_archive", "nor does a switchover", nullptr, beside_hanging_archive<switchover>},
      {"archive_is_given_up", "an asynchronous standby waits 5 s for it", asynchronous, beside_hanging_archive<archive_is_given_up>},
      {"machine_lost_beside_clients", "no reader holds up a failover", nullptr, beside_clients<machine_lost>},
      // A promotion in strict mode also waits for the checkpointer, which in the model is busy for up to 2.5 s.
      {"strict_machine_lost_beside_clients", "nor on the standby that has to confirm", strict, beside_clients<machine_lost_for<6'000>>},
      {"switchover_beside_clients", "no reader or consumer holds up a switchover", nullptr, beside_clients<switchover>},
      {"quorum_switchover_beside_clients", "nor with a quorum", quorum, beside_clients<switchover>},
      {"switchover_to_asynchronous", "its candidate is made synchronous first", synchronous, switchover_to_asynchronous<false>},
      {"machine_lost_while_candidate_joins", "a failover in the middle of that loses nothing", synchronous, switchover_to_asynchronous<true>},
      {"session_does_not_end", "it holds a switchover for 5 s", nullptr, session_does_not_end},
      {"candidate_misses_the_end", "after such a fence the old primary starts again, and loses nothing", asynchronous, candidate_misses_the_end},
      {"candidate_does_not_catch_up", "the switchover is refused, and nobody notices", asynchronous, candidate_does_not_catch_up},
      {"tablespace_is_full", "the primary hands over within 8 s", nullptr, primary_refuses_commits<model::TroubleKind::kTablespaceFull>},
      {"no_inodes", "the same in a quorum", quorum, primary_refuses_commits<model::TroubleKind::kNoInodes>},
      {"all_tablespaces_are_full", "nobody moves", synchronous, all_refuse_commits},
      {"large_packets_are_lost", "a standby takes over within 10 s", synchronous, large_packets_are_lost},
      {"candidate_refuses", "after a switchover to it another leads within 8 s", synchronous, promotion_comes_to_nothing<&Troubles::pre_promote_fails, false, 8'000>},
      {"successor_refuses", "the same after the primary's loss", synchronous, promotion_comes_to_nothing<&Troubles::pre_promote_fails, true, 8'000>},
      {"strict_candidate_refuses", "and in strict mode", strict, promotion_comes_to_nothing<&Troubles::pre_promote_fails, false, 12'000>},
      {"quorum_successor_refuses", "and in a quorum", quorum, promotion_comes_to_nothing<&Troubles::pre_promote_fails, true, 12'000>},
      {"promotion_fails", "the signal cannot be given: the same", synchronous, promotion_comes_to_nothing<&Troubles::refuses_promotion, true, 8'000>},
      {"pre_promote_hangs", "another leads within 30 s", synchronous, promotion_comes_to_nothing<&Troubles::pre_promote_hangs, true, 30'000>},
      {"recovery_end_hangs", "another leads within 25 s", synchronous, promotion_comes_to_nothing<&Troubles::recovery_end_hangs, true, 25'000>},
      {"replay_has_hung", "the other standby was made synchronous, and the failover is as fast as ever", synchronous, replay_hangs<20'000, 3'500>},
      {"replay_hangs_at_failover", "another leads within 25 s", synchronous, replay_hangs<1'000, 25'000>},
      {"replay_hangs_after_giving_way", "the same on a member that has given way a minute ago", synchronous, replay_hangs_after_giving_way},
      {"slow_replay_at_failover", "a faster standby fetches what it lacks, and leads within 5 s", synchronous, slow_replay_at_failover<5'000>},
      {"slow_replay_in_quorum", "the same in a quorum", quorum, slow_replay_at_failover<7'000>},
      {"slow_replay_asynchronously", "and without a synchronous mode", asynchronous, slow_replay_at_failover<6'000>},
      {"fast_standby_is_lost_while_yielding", "nothing is lost", synchronous, standby_is_lost_while_yielding<true>},
      {"slow_standby_is_lost_while_yielding", "nothing is lost", synchronous, standby_is_lost_while_yielding<false>},
      {"slow_standby_is_replaced", "the faster one is synchronous within 20 s, and nobody notices", synchronous, slow_standby_is_replaced},
      {"switchover_beside_slow_replay", "it goes to the faster standby", synchronous, switchover_beside_slow_replay},
      {"bursts_for_an_hour", "they move the synchronous role at most twice", synchronous, bursts_for_an_hour},
      {"long_promotion", "it uses one timeline, however long replay takes", synchronous, long_promotion},
      {"all_standbys_refuse", "the former primary leads again within 20 s", synchronous, no_standby_is_promoted<&Troubles::pre_promote_fails, 20'000>},
      {"only_standby_hangs", "the same within 30 s", synchronous, only_standby_hangs},
      {"unfit_before_a_scheduled_switchover", "the primary hands over within 8 s", synchronous, refuses_commits_before_a_scheduled_switchover},
      {"stalled_beside_full_tablespaces", "a standby that serves in part takes over", synchronous, stalls_beside_full_tablespaces},
      {"trouble_follows_the_lead", "the lead moves once", synchronous, trouble_follows_the_lead<model::TroubleKind::kCannotFork, 1>},
      {"full_disk_follows_the_lead", "it moves twice", synchronous, trouble_follows_the_lead<model::TroubleKind::kTablespaceFull, 2>},
      {"all_refuse_after_a_crash", "the former primary leads again within 15 s, whatever the ttl", long_lease, all_refuse_after_a_crash},
      {"cannot_fork", "the primary hands over within 8 s", synchronous, primary_refuses_commits<model::TroubleKind::kCannotFork>},
      {"database_is_closed", "the same", synchronous, primary_refuses_commits<model::TroubleKind::kDatabaseClosed>},
  };
  return all;
}

}  // namespace matriarch::simulation
