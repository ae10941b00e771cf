// What has hurt the users of other systems, played again (SCARS.md).
#include <algorithm>
#include <fmt/format.h>
#include <memory>

#include "simulation/script.hpp"

namespace matriarch::simulation {
namespace {

using Kind = ports::Request::Kind;

constexpr Milliseconds kHardlyNoticed{1'000};

void synchronous(Modes& modes) { modes.dynamic["synchronous_mode"] = true; }
void long_lease(Modes& modes) { modes.dynamic["ttl"] = 10; }
void failsafe(Modes& modes) { modes.dynamic["failsafe_mode"] = true; }

void nothing_happened(Act& act, const SimNode& primary) {
  act.expect(act.scene.leader() == &primary, "a healthy primary was replaced");
  act.expect(act.silence() < kHardlyNoticed, fmt::format("{} ms without a commit", act.silence().count()));
}

// ---- the agent -----------------------------------------------------------------------------------------------------

void frozen_agent(Act& act) {
  SimNode& primary = act.primary();
  act.mark();
  primary.hang_agent(true);
  act.pass(Milliseconds(4'000));  // of the 6 s that its last decision is good for
  nothing_happened(act, primary);
  act.measure(act.until_another_writes(primary, Milliseconds(12'000)));
}

void leader_exits_without_release(Act& act) {
  SimNode& primary = act.primary();
  act.mark();
  primary.kill_agent();
  primary.kill_postmaster();
  act.pass(Milliseconds(8'000));
  act.measure(act.silence());
  act.expect(act.silence() < Milliseconds(5'000), "the death of agent and server was known, and the lease was waited for");
}

void clock_set_back(Act& act) {
  SimNode& primary = act.primary();
  act.mark();
  for (auto& node : act.scene.nodes) node->set_wall_clock(Milliseconds(-300'000));
  act.pass(Milliseconds(10'000));
  nothing_happened(act, primary);
  primary.kill_postmaster();
  act.pass(Milliseconds(8'000));
  act.measure(act.silence());
  act.expect(act.silence() < Milliseconds(5'000), "nobody looked after the clock was set back");
}

// ---- a server that does not do what it should ----------------------------------------------------------------------

void slow_monitoring_query(Act& act) {
  SimNode& primary = act.primary();
  act.mark();
  act.scene.instance_of(primary).troubles().status_is_slow = true;
  act.pass(Milliseconds(30'000));
  nothing_happened(act, primary);
}

void wedged_storage_still_primary(Act& act) {
  SimNode& primary = act.primary();
  act.scene.instance_of(primary).troubles().disk_stalls = true;
  primary.hang_agent(true);  // its main thread waits for the same disk
  act.measure(act.until_another_writes(primary, Milliseconds(15'000)));
  act.expect(!primary.counts_on_lease_until(), "it still counts on a lease");
}

// At any moment between the stall and the end of the demotion.
void storage_revives_mid_demotion(Act& act) {
  for (int round = 0; round < 3; ++round) {
    SimNode& primary = act.primary();
    SimInstance& server = act.scene.instance_of(primary);
    server.troubles().disk_stalls = true;
    act.pass(act.dice.between(Milliseconds(0), Milliseconds(500)));
    act.scene.network.isolate(primary.id(), act.scene.modes.nodes);
    act.pass(act.dice.between(Milliseconds(0), Milliseconds(3'000)));
    server.troubles().disk_stalls = false;
    act.pass(Milliseconds(4'000));
    act.scene.network.heal();
  }
}

void sigstopped_postmaster(Act& act) {
  SimNode& primary = act.primary();
  act.scene.instance_of(primary).freeze(true);
  act.measure(act.until_another_writes(primary, Milliseconds(12'000)));
  primary.resume_server();
}

// The disk fills up wherever the cluster goes, and has room again when the server is gone.
void disk_full_flapping(Act& act) {
  act.primary();
  const int before = act.scene.wal.branches();
  for (int round = 0; round < 22; ++round) {
    if (SimNode* leader = act.scene.leader()) {
      auto& troubles = act.scene.instance_of(*leader).troubles();
      troubles.disk_is_full = true;
      act.pass(Milliseconds(300));
      troubles.disk_is_full = false;
    }
    act.pass(Milliseconds(5'000));
  }
  const int timelines = act.scene.wal.branches() - before;
  act.expect(timelines <= 5, fmt::format("{} new timelines", timelines));
}

// Whoever reads a lot of WAL before it serves is no danger to the others, and a new copy can be asked for.
void stuck_starting(Act& act) {
  SimNode& standby = act.standby();
  act.mark();
  auto& troubles = act.scene.instance_of(standby).troubles();
  troubles.start_takes = std::chrono::hours(24 * 24);
  standby.kill_postmaster();
  act.pass(Milliseconds(20'000));
  act.expect(act.silence() < Milliseconds(3'000), "a standby that starts stops the cluster");
  troubles.start_takes = Milliseconds(0);
  standby.ask({.kind = Kind::kReinitialize, .force = true});
  act.measure(act.until("the standby streams", Milliseconds(30'000), [&] { return act.scene.instance_of(standby).is_streaming(); }));
}

// ---- the store -----------------------------------------------------------------------------------------------------

void store_has_no_leader(Act& act) {
  SimNode& primary = act.primary();
  act.mark();
  act.scene.raft.answer_nobody(true);
  act.pass(Milliseconds(4'000));  // of a lease of 10 s
  act.scene.raft.answer_nobody(false);
  act.pass(Milliseconds(5'000));
  nothing_happened(act, primary);
}

void slow_store_failsafe(Act& act) {
  SimNode& primary = act.primary();
  act.mark();
  act.scene.raft.set_commit_time(std::chrono::seconds(5));
  act.pass(Milliseconds(60'000));
  act.scene.raft.set_commit_time(RaftModel::kUsualCommit);
  act.pass(Milliseconds(5'000));
  nothing_happened(act, primary);
}

// Everybody's session ends with the store's silence. Just when it is back it goes away again.
void failsafe_peer_key_expired(Act& act) {
  SimNode& primary = act.primary();
  act.mark();
  for (int round = 0; round < 3; ++round) {
    act.scene.raft.answer_nobody(true);
    act.pass(Milliseconds(20'000));
    act.scene.raft.answer_nobody(false);
    act.pass(act.dice.between(Milliseconds(1), Milliseconds(300)));
  }
  act.pass(Milliseconds(5'000));
  nothing_happened(act, primary);
}

// The lock is gone, but not the primary, and nobody can read who was synchronous.
void store_forgets_everything(Act& act) {
  for (int round = 0; round < 3; ++round) {
    SimNode& primary = act.primary();
    act.standby(true);
    act.pass(act.dice.between(Milliseconds(0), Milliseconds(1'000)));
    act.scene.stage.edited_until = act.scene.world.now() + act.scene.longest_ttl + Milliseconds(3'000);
    const consensus::machine::RestoreKeys nothing{.snapshot = consensus::machine::Machine().snapshot()};
    const auto is_empty = std::make_shared<bool>(false);
    act.scene.raft.propose(primary.id(), {.body = nothing}, [is_empty](const consensus::machine::Applied&) { *is_empty = true; });
    primary.hang_agent(true);  // the others see it first
    const auto noticed = act.dice.between(2, 20);
    for (std::uint64_t moment = 0; moment < 1'000; ++moment) {
      if (moment == noticed) primary.hang_agent(false);
      act.pass(Milliseconds(10));
      const SimNode* leader = act.scene.leader();
      act.expect(!leader || leader == &primary || !act.scene.instance_of(primary).may_write(), "another node has the lock while the primary writes");
    }
    act.expect(*is_empty, "the store was not emptied");
  }
}

// ---- synchronous replication ---------------------------------------------------------------------------------------

void no_lag_allowed(Modes& modes) {
  synchronous(modes);
  modes.dynamic["maximum_lag_on_failover"] = 0;
}
void leaderless_by_bytes(Act& act) {
  SimNode& primary = act.primary();
  act.standby(true);
  // The last bytes are written down as the end of WAL, and reach nobody.
  for (auto& instance : act.scene.instances) instance->troubles().receives_late = Milliseconds(3'000);
  act.pass(Milliseconds(1'500));
  primary.power_cut();
  act.measure(act.until_another_writes(primary, Milliseconds(10'000)));
}

void sync_record_vanishes(Act& act) {
  SimNode& primary = act.primary();
  SimNode& complete = act.standby(true);
  act.pass(Milliseconds(1'000));
  complete.hang_agent(true);
  primary.power_cut();
  act.scene.write_by_hand("sync", std::nullopt);
  act.pass(Milliseconds(10'000));
  act.expect(!act.scene.leader() || act.scene.leader() == &complete, "a standby leads that commits did not wait for");
  complete.hang_agent(false);
  act.until_another_writes(primary, Milliseconds(10'000));
  act.expect(act.scene.leader() == &complete, "the synchronous standby does not lead");
}

void dead_sync_standby(Act& act) {
  act.primary();
  SimNode& standby = act.standby(true);
  act.mark();
  standby.power_cut();  // nothing ends the connection
  act.pass(Milliseconds(10'000));
  act.measure(act.silence());
  act.expect(act.silence() < Milliseconds(2'000), fmt::format("commits hung for {} ms on a dead synchronous standby", act.silence().count()));
}

// Clients give up waiting all the time: what they were told is local and may go; what was confirmed may not.
void cancelled_sync_wait(Act& act) {
  for (int round = 0; round < 4; ++round) {
    SimNode& primary = act.primary();
    act.standby(true);
    for (auto& instance : act.scene.instances) instance->troubles().receives_late = Milliseconds(400);
    act.pass(act.dice.between(Milliseconds(100), Milliseconds(1'500)));
    if (act.dice.chance(0.5)) primary.ask({.kind = Kind::kWriteFailover, .body = {{"leader", primary.name()}}});
    else primary.kill_postmaster();
    act.pass(act.dice.between(Milliseconds(100), Milliseconds(3'000)));
    for (auto& instance : act.scene.instances) instance->troubles().receives_late = Milliseconds(0);
  }
}

// ---- handing over --------------------------------------------------------------------------------------------------

void with_watchdogs(Modes& modes) {
  modes.has_watchdogs = modes.needs_watchdog = true;
  modes.dynamic["ttl"] = 4;
}
void watchdog_after_handover(Act& act) {
  for (auto& node : act.scene.nodes) node->watchdog().is_there = true;
  for (int round = 0; round < 3; ++round) {
    SimNode& primary = act.primary();
    SimNode& next = act.standby(act.scene.configuration().synchronous());
    act.expect(primary.watchdog().bites_at.has_value(), "a primary without an armed watchdog");
    primary.ask({.kind = Kind::kWriteFailover, .body = {{"leader", primary.name()}, {"member", next.name()}}});
    act.until("the switchover", Milliseconds(20'000), [&] { return act.scene.leader() == &next && act.scene.instance_of(next).may_write(); });
    act.pass(Milliseconds(10'000));
    act.expect(!primary.watchdog().bites_at, "the watchdog of the old primary is still armed");
    act.expect(primary.service_is_running(), "the watchdog reset a host after the handover");
  }
}

void watchdog_without_store(Act& act) {
  for (auto& node : act.scene.nodes) node->watchdog().is_there = true;
  SimNode& primary = act.primary();
  act.scene.raft.answer_nobody(true);
  act.until("the watchdog is disarmed", Milliseconds(10'000), [&] { return !primary.watchdog().bites_at; });
  act.expect(primary.service_is_running(), "the watchdog reset a host because the store was away");
  act.expect(!act.scene.instance_of(primary).may_write(), "a primary without an armed watchdog");
  act.scene.raft.answer_nobody(false);
  act.until_healed(Milliseconds(30'000));
}

void five_nodes(Modes& modes) {
  modes.nodes = 5;
  modes.tags.resize(5);
}
void three_primaries_after_partition(Act& act) {
  for (int round = 0; round < 3; ++round) {
    const SimNode& primary = act.primary();
    act.scene.network.isolate(primary.id(), act.scene.modes.nodes);
    act.pass(act.dice.between(Milliseconds(500), Milliseconds(8'000)));
    act.scene.network.heal();
    act.pass(Milliseconds(5'000));
    const auto cluster = act.scene.raft.cluster();
    const auto called_primary = std::count_if(cluster->members.begin(), cluster->members.end(), [](const auto& entry) { return entry.second.role == "primary"; });
    act.expect(called_primary <= 1, fmt::format("{} members are called primary", called_primary));
  }
}

// ---- copies --------------------------------------------------------------------------------------------------------

void second_clone_wipes_first(Act& act) {
  act.primary();
  SimNode& standby = act.standby();
  for (int request = 0; request < 3; ++request) {
    standby.ask({.kind = Kind::kReinitialize, .force = true});
    act.pass(act.dice.between(Milliseconds(10), Milliseconds(400)));
  }
  if (act.dice.chance(0.5)) standby.kill_agent();
  act.measure(act.until_healed(Milliseconds(30'000)));
}

// Failovers that leave WAL behind, and sources that go away while they are read from.
void data_gone_after_rewind(Act& act) {
  for (int round = 0; round < 20; ++round) {
    SimNode& primary = act.primary();
    primary.power_cut();
    act.pass(act.dice.between(Milliseconds(2'500), Milliseconds(6'000)));
    primary.start_service();
    if (SimNode* next = act.scene.leader(); next && act.dice.chance(0.3)) next->kill_postmaster();
    const auto copies = std::count_if(act.scene.nodes.begin(), act.scene.nodes.end(), [&](const auto& node) { return act.scene.instance_of(*node).disk().initialized; });
    act.expect(copies >= 2, fmt::format("{} copies of the data are left", copies));
  }
}

// The second one asks for some seconds whether the first is there, and must not go by its member key alone.
void copied_configuration(Act& act) {
  SimNode& primary = act.primary();
  SimNode& copy = act.standby();
  copy.power_cut();
  copy.name_in_file() = primary.name();
  copy.start_service();
  for (int glance = 0; glance < 200; ++glance) {
    act.pass(act.dice.between(Milliseconds(10), Milliseconds(90)));
    act.scene.write_by_hand("members/" + primary.name(), std::nullopt);
    act.expect(copy.snapshot() == nullptr, "two agents run under one name");
  }
}

}  // namespace

const std::vector<Script>& scars() {
  static const std::vector<Script> all{
      {"frozen_agent", "an agent that hangs changes nothing while its last decision is good; then another leads", nullptr, frozen_agent, "permit-never-expires"},
      {"slow_monitoring_query", "no slow answer to a status query replaces a primary", nullptr, slow_monitoring_query},
      {"wedged_storage_still_primary", "a primary whose storage hangs is replaced, and does not call itself primary then", nullptr, wedged_storage_still_primary},
      {"storage_revives_mid_demotion", "a disk that comes back while another takes over lets no promise be broken", synchronous, storage_revives_mid_demotion},
      {"sigstopped_postmaster", "a server that is stopped does not keep the lock", synchronous, sigstopped_postmaster},
      {"clock_set_back", "nothing waits for a wall clock", nullptr, clock_set_back},
      {"leader_exits_without_release", "a death that is known is not waited for", long_lease, leader_exits_without_release},
      {"store_has_no_leader", "a store that cannot answer has not taken the lock away", long_lease, store_has_no_leader},
      {"store_forgets_everything", "a store that comes back empty makes no second primary", synchronous, store_forgets_everything},
      {"slow_store_failsafe", "with failsafe mode a store that takes seconds costs no write", failsafe, slow_store_failsafe},
      {"failsafe_peer_key_expired", "members agree though their keys went with the store", failsafe, failsafe_peer_key_expired},
      {"leaderless_by_bytes", "who has every confirmed commit leads, whatever bytes are missing", no_lag_allowed, leaderless_by_bytes},
      {"disk_full_flapping", "a disk that fills up again and again moves the primary a few times, not for ever", synchronous, disk_full_flapping},
      {"watchdog_after_handover", "the watchdog sleeps where nobody may write", with_watchdogs, watchdog_after_handover},
      {"watchdog_without_store", "a store that is away resets no machine", with_watchdogs, watchdog_without_store},
      {"stuck_starting", "a standby that starts for days harms nobody, and can be copied anew", nullptr, stuck_starting},
      {"second_clone_wipes_first", "copies that are asked for twice end as one", nullptr, second_clone_wipes_first},
      {"data_gone_after_rewind", "failovers and failed repairs leave two copies at least", nullptr, data_gone_after_rewind},
      {"sync_record_vanishes", "who was outside the synchronous record stays outside when it is deleted", synchronous, sync_record_vanishes},
      {"dead_sync_standby", "commits do not hang on a synchronous standby whose machine is gone", synchronous, dead_sync_standby},
      {"cancelled_sync_wait", "waits that clients gave up take no confirmed commit with them", synchronous, cancelled_sync_wait},
      {"three_primaries_after_partition", "one member is called primary", five_nodes, three_primaries_after_partition},
      {"copied_configuration", "a second node of the primary's name stays out, also while the member key is gone", nullptr, copied_configuration, "namesakes-let-in"},
  };
  return all;
}

}  // namespace matriarch::simulation
