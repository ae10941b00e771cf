// Rare runs in which the product does right, and which the simulator's operator and monitors must not fail.
#include <gtest/gtest.h>

#include <algorithm>

#include "simulation/healing.hpp"
#include "simulation/script.hpp"

namespace matriarch::simulation {
namespace {

void expect_no_violation(const Script& script) {
  constexpr std::uint64_t kSeeds = 10;
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed)
    EXPECT_EQ(play(script, seed).violations, std::vector<std::string>{}) << "seed " << seed;
}

// The nodes without data wait for the one that has it, and that one waits for the store's majority.
void only_the_primary_brings_data_to_an_empty_store(Act& act) {
  const SimNode& primary = act.primary();
  act.scene.restore_store(consensus::machine::Machine().snapshot());
  act.until("the store is empty", Milliseconds(1'000), [&] { return !act.scene.raft.machine().find("initialize"); });
  for (const auto& node : act.scene.nodes) node->power_cut();
  for (const auto& node : act.scene.nodes) {
    if (node.get() != &primary) act.scene.instance_of(*node).disk() = {};
  }
}

TEST(Healing, DoesNotNeedDataOnAMajorityOfTheNodes) {
  expect_no_violation({.play = only_the_primary_brings_data_to_an_empty_store});
}

void two_synchronous_standbys_of_which_n3_never_leads(Modes& modes) {
  modes.dynamic["synchronous_mode"] = true;
  modes.dynamic["synchronous_node_count"] = 2;
  modes.tags[2]["nofailover"] = true;
}

// It is the leader by the record, was restarted, and has less WAL than another member: so looks an older copy.
void successor_restarts_behind_a_standby_that_may_not_lead(Act& act) {
  Scene& scene = act.scene;
  SimNode& primary = act.primary();
  SimNode& successor = *scene.nodes[primary.id() == 0 ? 1 : 0];
  const auto reached = [&](const SimNode& node) { return scene.instance_of(node).disk().position.lsn; };
  scene.network.cut(primary.id(), successor.id());
  act.pass(Milliseconds(300));
  act.expect(reached(*scene.nodes[2]) > reached(successor), "n3 is not ahead");
  primary.power_cut();
  act.until("a promotion begins", Milliseconds(10'000), [&] { return scene.instance_of(successor).is_promoting(); });
  successor.power_cut();
  heal_everything(scene);
  act.pass(Milliseconds(60'000));
  act.expect(scene.leader() == nullptr, "somebody leads without an operator");
}

TEST(Healing, CallsAnOperatorForALeaderThatLooksLikeAnOlderCopy) {
  const auto fail_over = [](Act& act) {
    successor_restarts_behind_a_standby_that_may_not_lead(act);
    help_out(act.scene);
  };
  expect_no_violation({.set_up = two_synchronous_standbys_of_which_n3_never_leads, .play = fail_over});
}

TEST(Healing, NeedsNoFailoverOnceTheStandbyThatIsAheadMayLead) {
  const auto remove_the_tag = [](Act& act) {
    successor_restarts_behind_a_standby_that_may_not_lead(act);
    SimNode& ahead = *act.scene.nodes[2];
    ahead.tags().erase("nofailover");
    ahead.ask({.kind = ports::Request::Kind::kReload});
    act.until("n3 leads", Milliseconds(20'000), [&] { return act.scene.leader() == &ahead; });
    act.until_healed(Milliseconds(20'000));
  };
  expect_no_violation({.set_up = two_synchronous_standbys_of_which_n3_never_leads, .play = remove_the_tag});
}

void switch_over(Act& act, SimNode& from, const SimNode& to) {
  act.pass(Milliseconds(5'000));
  from.ask({.kind = ports::Request::Kind::kWriteFailover, .body = {{"leader", from.name()}, {"member", to.name()}}});
  act.until_another_writes(from, Milliseconds(10'000));
}

// Two promotions pass while the first primary is off. Then the store goes back, and those who knew of them lose their
// data.
void everybody_forgets_two_timelines(Act& act) {
  Scene& scene = act.scene;
  SimNode& first = act.primary();
  const std::string saved = scene.raft.machine().snapshot();
  first.power_cut();
  act.until_another_writes(first, Milliseconds(10'000));
  SimNode& second = *scene.leader();
  SimNode& third = **std::ranges::find_if(
      scene.nodes, [&](const auto& node) { return node.get() != &first && node.get() != &second; });
  switch_over(act, second, third);
  scene.restore_store(saved);
  act.until("the store is restored", Milliseconds(1'000),
            [&] { return !scene.raft.cluster()->claimed_timeline.known(); });
  for (SimNode* node : {&second, &third}) {
    node->power_cut();
    scene.instance_of(*node).disk() = {};
  }
  for (const auto& node : scene.nodes) node->start_service();
  act.until("promises count again", Milliseconds(60'000), [&] { return !scene.stage.promises_are_in_doubt; });
  while (scene.raft.cluster()->claimed_timeline.value < 3) switch_over(act, act.primary(), act.standby(true));
}

TEST(Monitors, AllowATimelineNumberThatARestoredStoreHasForgotten) {
  expect_no_violation({.set_up = [](Modes& modes) { modes.dynamic["synchronous_mode"] = true; },
                       .play = everybody_forgets_two_timelines});
}

void with_takeover(Modes& modes) {
  modes.dynamic["synchronous_mode"] = true;
  modes.dynamic["ttl"] = 20;
  modes.dynamic["matriarch"] = {{"failover", {{"takeover", true}}}};
  modes.takes_over = true;
}

// The fence is gone with the record, and nobody has succeeded the primary.
void record_is_deleted_during_a_false_alarm(Act& act) {
  Scene& scene = act.scene;
  const SimNode& primary = act.primary();
  act.pass(Milliseconds(5'000));
  scene.network.isolate(primary.id(), scene.modes.nodes);
  act.until("a take-over begins", Milliseconds(5'000), [&] { return scene.raft.cluster()->sync.is_sealed(); });
  scene.write_by_hand("sync", std::nullopt);
  scene.network.heal();
  act.until("promises count again", Milliseconds(120'000), [&] { return !scene.stage.promises_are_in_doubt; });
  act.until_healed(Milliseconds(20'000));
  act.pass(Milliseconds(5'000));
}

TEST(Monitors, DoNotTakeADeletedRecordForATakeOver) {
  expect_no_violation({.set_up = with_takeover, .play = record_is_deleted_during_a_false_alarm});
}

TEST(Model, LetsNoStandbyConnectWhileAServerRecoversFromACrash) {
  const auto crash = [](Act& act) {
    SimInstance& server = act.scene.instance_of(act.primary());
    server.lose_a_child(AfterCrash::kBeginsAnew);
    act.expect(server.wal_senders().empty(), "it has no WAL sender");
  };
  expect_no_violation({.play = crash});
}

// It must not count as complete, and so be promoted without an election.
void older_copy_is_silent_when_it_starts_as_a_standby(Act& act) {
  Scene& scene = act.scene;
  SimInstance& server = scene.instance_of(act.primary());
  act.pass(Milliseconds(5'000));
  server.troubles().status_is_slow = true;
  const auto copy = server.disk();
  act.pass(Milliseconds(500));
  for (const auto& node : scene.nodes) node->power_cut();
  server.put_back(copy);
  for (const auto& node : scene.nodes) node->start_service();
  act.until("it has started", Milliseconds(10'000), [&] { return server.accepts_connections(); });
  act.pass(Milliseconds(1'000));
  server.troubles().status_is_slow = false;
  act.until_healed(Milliseconds(60'000));
}

TEST(Healing, LosesNothingToAnOlderCopyThatIsSilentAtItsStart) {
  const auto with_a_long_lease = [](Modes& modes) {
    modes.dynamic["synchronous_mode"] = true;
    modes.dynamic["ttl"] = 20;
  };
  expect_no_violation({.set_up = with_a_long_lease, .play = older_copy_is_silent_when_it_starts_as_a_standby});
}

TEST(Monitors, AllowAnotherTimelineOfTheSameNumberOnlyFromASuccessorThatWasStillAStandby) {
  constexpr NodeId kOwner = 1;
  constexpr NodeId kStandby = 2;
  World world(1);
  Wal wal(world);
  const Position fork{.branch = wal.begin_cluster(0, 0), .lsn = 1};
  const Position forgotten{.branch = wal.promote(fork, kOwner, 2), .lsn = 2};
  const Position namesake{.branch = wal.promote(fork, 0, 2), .lsn = 3};
  const Position promoted{.branch = wal.promote(namesake, 0, 3), .lsn = 4};
  const auto is_reported = [&](NodeId node, Destination when_sent) {
    bool reported = false;
    wal.on_violation([&](const std::string&) { reported = true; });
    wal.report_mixture(forgotten, promoted, when_sent, node);
    return reported;
  };
  EXPECT_FALSE(is_reported(kStandby, {.position = namesake, .is_standby = true}));
  EXPECT_TRUE(is_reported(kStandby, {.position = namesake, .is_standby = false}));
  EXPECT_TRUE(is_reported(kStandby, {.position = promoted, .is_standby = true}));
  EXPECT_TRUE(is_reported(kOwner, {.position = namesake, .is_standby = true}));
}

}  // namespace
}  // namespace matriarch::simulation
