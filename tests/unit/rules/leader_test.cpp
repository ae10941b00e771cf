#include "unit/rules/observations.hpp"

namespace matriarch::rules::testing {
namespace {

using ::testing::Contains;
using ::testing::Not;

// Whoever agreed to a primary without store stands back for a ttl: giving way before that would leave nobody.
TEST(Leader, ASwitchoverWaitsUntilTheMembersAreFree) {
  auto scene = a_healthy_leader();
  scene.answers("n2", a_standby_at(scene, Lsn{0x5000000}));
  scene.cluster.failover = FailoverKey{.leader = MemberName("n1"), .candidate = MemberName("n2"), .revision = {70}};
  scene.memory.primary.failsafe_asked_at = scene.seen.now - 1s;
  const auto waits = decided(scene);
  EXPECT_THAT(waits, FiredRule("request-awaits-consent"));
  EXPECT_THAT(waits, FiredRule("serve"));
  scene.memory.primary.failsafe_asked_at = scene.seen.now - 31s;
  EXPECT_THAT(decided(scene), FiredRule("give-way"));
}

// Right after a switchover the last answer of the candidate is from before it, and whole WAL files lie between.
TEST(Leader, AnAnswerThatIsOvertakenRefusesNothing) {
  auto scene = a_healthy_leader();
  scene.cluster.failover = FailoverKey{.leader = MemberName("n1"), .candidate = MemberName("n2"), .revision = {70}};
  scene.cluster.status.optime = Lsn{0x9000000};
  scene.answers("n2", a_standby_at(scene, Lsn{0x8000000}));
  scene.seen.peers.at(MemberName("n2")).asked_at = scene.seen.now - 1s;
  std::get<Leading>(scene.memory.role).request_seen_on = scene.cluster.failover->revision;
  scene.memory.rhythm.status_written_at = scene.seen.now - 500ms;
  EXPECT_EQ(decided(scene).needs.poll_peers.count(MemberName("n2")), 1u);
  scene.seen.peers.at(MemberName("n2")).asked_at = scene.seen.now - 50ms;
  EXPECT_THAT(decided(scene), FiredRule("request-impossible"));
}

TEST(Leader, ARequestIsNotRefusedForAnAnswerFromBeforeIt) {
  for (const bool is_reachable : {true, false}) {
    auto scene = a_healthy_leader();
    scene.cluster.failover = FailoverKey{.leader = MemberName("n1"), .candidate = MemberName("n2"), .revision = {70}};
    scene.cluster.status.optime = Lsn{0x9000000};
    scene.answers("n2", a_standby_at(scene, Lsn{0x8000000}));
    auto& answer = scene.seen.peers.at(MemberName("n2"));
    answer.reachable = is_reachable;
    answer.asked_at = scene.seen.now - 50ms;
    EXPECT_THAT(decided(scene), FiredRule("request-asks-members"));
    answer.asked_at = scene.seen.now;
    EXPECT_THAT(decided(scene), FiredRule("request-impossible"));
  }
}

// Once the key was gone somebody else may have led: only the race may create it again (S10, S11).
TEST(Leader, AScheduleIsNotMissedByASecondHoweverShortTheLoopIs) {
  auto scene = a_healthy_leader();
  scene.settings.dynamic.timing.loop_wait = 500ms;
  scene.cluster.failover =
      FailoverKey{.leader = MemberName("n1"), .scheduled_at = scene.seen.wall_now - 9s, .revision = {60}};
  EXPECT_THAT(decided(scene), ::testing::Not(FiredRule("request-stale")));
  scene.cluster.failover->scheduled_at = scene.seen.wall_now - 11s;
  EXPECT_THAT(decided(scene), FiredRule("request-stale"));
}

TEST(OwnKey, OfAnEarlierRunIsBoundAndNeverCreated) {
  auto scene = a_crashed_leader();
  scene.seen.lease = {};
  scene.seen.postgres.state = PostgresState::kCrashed;
  const auto asked = actions_of<AcquireLease>(decided(scene));
  ASSERT_EQ(asked.size(), 1u);
  EXPECT_TRUE(asked.front().only_if_ours);
}

TEST(Leader, ServesAndKeepsTheLease) {
  const auto decision = decided(a_healthy_leader());
  EXPECT_THAT(decision, Says("no action. I am (n1), the leader with the lock"));
  EXPECT_THAT(decision.actions, Contains(Action(GrantPermit{90s})));
}

// An outage that took the members' keys along must not leave a list of the leader alone (simulation, seed 77).
TEST(Leader, TheFailsafeTopologyKeepsMembersThatHaveNotComeBackYet) {
  auto scene = a_healthy_leader();
  scene.settings.dynamic.failsafe_mode = true;
  scene.cluster.failsafe = std::map<MemberName, std::string>{};
  for (const auto& [name, member] : scene.cluster.members) scene.cluster.failsafe->emplace(name, member.api_url);
  scene.cluster.failsafe->insert_or_assign(MemberName("n1"), scene.settings.restapi.api_url());
  scene.cluster.members.erase(MemberName("n3"));
  scene.memory.primary.leads_since = scene.seen.now - 1s;
  EXPECT_FALSE(has<WriteFailsafe>(decided(scene)));
  scene.memory.primary.leads_since = scene.seen.now - 61s;
  ASSERT_TRUE(has<WriteFailsafe>(decided(scene)));
  EXPECT_FALSE(actions_of<WriteFailsafe>(decided(scene)).front().members.contains(MemberName("n3")));
}

TEST(Leader, IsKilledAtOnceWhenTheLeaseRanOut) {
  auto scene = a_healthy_leader();
  scene.seen.lease.valid_until = scene.seen.now - 1ms;
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("lease-ran-out"));
  EXPECT_TRUE(has<FencePostgres>(decision));
  EXPECT_THAT(decision, Not(KeepsLease()));
}

TEST(Leader, IsKilledAtOnceWhenAnotherLeads) {
  auto scene = a_healthy_leader();
  scene.led_by("n2");
  scene.seen.lease.outcome = LeaseOutcome::kLost;
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("primary-without-lock"));
  EXPECT_TRUE(has<FencePostgres>(decision));
}

TEST(Leader, IsKilledAtOnceWhenAnotherLeadsItsStandbyCluster) {
  auto scene = a_healthy_leader();
  scene.settings.dynamic.standby_cluster = StandbyClusterSettings{.host = "outside"};
  scene.led_by("n2");
  scene.seen.lease.outcome = LeaseOutcome::kLost;
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("stray-primary-in-standby-cluster"));
  EXPECT_TRUE(has<FencePostgres>(decision));
}

// Between the stop and the start of a restart no server runs: what comes up then would be a primary without the lease.
TEST(Leader, ALeaseThatEndsInTheMiddleOfARestartStopsTheRestart) {
  auto scene = a_healthy_leader();
  scene.seen.task =
      RunningTask{.request = {.kind = TaskKind::kRestart, .name = "restart", .role = PostgresRole::kPrimary}};
  scene.seen.lease.valid_until = scene.seen.now - 1ms;
  scene.seen.postgres.is_running = scene.seen.postgres.is_primary = false;
  EXPECT_THAT(decided(scene), FiredRule("lost-lock-before-start"));
  EXPECT_TRUE(has<CancelTask>(decided(scene)));
  scene.seen.postgres.is_running = true;
  EXPECT_THAT(decided(scene), FiredRule("lost-lock-during-task"));
  EXPECT_TRUE(has<FencePostgres>(decided(scene)));
}

TEST(Leader, AnOldViewDoesNotDemoteTheNewWinner) {
  auto scene = a_healthy_leader();
  scene.led_by("n2");
  scene.seen.lease.term = 150;
  EXPECT_THAT(decided(scene), FiredRule("view-older-than-lease"));
  EXPECT_FALSE(has<FencePostgres>(decided(scene)));
}

TEST(Leader, IsKilledWhenItTakesNoConnections) {
  auto scene = a_healthy_leader();
  scene.settings.dynamic.unresponsive_after = 20s;
  scene.seen.postgres.unanswered_since = scene.seen.now - 19s;
  scene.seen.postgres.unanswered = 1;
  const auto waits = decided(scene);
  EXPECT_THAT(waits, FiredRule("serve"));
  EXPECT_LE(waits.wake_at, scene.seen.now + 1s);
  scene.seen.now += 1s;
  EXPECT_THAT(decided(scene), FiredRule("serve")) << "one attempt may fail by chance";
  scene.seen.postgres.unanswered = 2;
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("unresponsive-too-long"));
  ASSERT_TRUE(task_in(decision));
  EXPECT_EQ(task_in(decision)->demote, DemoteMode::kInPlace);
  scene.settings.dynamic.unresponsive_after = 0s;
  EXPECT_THAT(decided(scene), FiredRule("serve")) << "never";
}

TEST(Leader, IsNotKilledAgainAndAgainWhereThatDoesNotHelp) {
  auto scene = a_healthy_leader();
  scene.seen.postgres.unanswered = 5;
  scene.seen.postgres.unanswered_since = scene.seen.now - 1min;
  scene.memory.starts.unresponsive_at = scene.seen.now - 3min;
  const auto asks = decided(scene);
  EXPECT_THAT(asks, FiredRule("serve"));
  EXPECT_THAT(asks.needs.poll_peers, Contains(MemberName("n2")));
  scene.answers("n2", a_standby_at(scene, Lsn{0x5000000}));
  const auto killed = decided(scene);
  EXPECT_THAT(killed, FiredRule("unresponsive-too-long"));

  auto down = a_crashed_leader();
  down.memory.starts.unresponsive_again = killed.memory.starts.unresponsive_again;
  down.answers("n2", a_standby_at(down, Lsn{0x5000000}));
  EXPECT_THAT(decided(down), FiredRule("give-way-after-crash"));
}

// One slow answer decides nothing, however long it is missing.
TEST(Leader, ServesOnWhileOnlyTheStatusQueryFails) {
  auto scene = a_healthy_leader();
  scene.seen.postgres.query_failed = true;
  scene.seen.postgres.observed_at = scene.seen.now - 1h;
  EXPECT_THAT(decided(scene), FiredRule("serve"));
}

TEST(Leader, OfAStandbyClusterChecksNoTimelineThatTheRaceWouldNot) {
  auto scene = a_winner_before_promotion();
  scene.settings.dynamic.standby_cluster = StandbyClusterSettings{.host = "outside"};
  scene.settings.dynamic.check_timeline = true;
  scene.cluster.history = HistoryKey{.lines = {{.timeline = {1}, .lsn = {0x6000000}}}};
  scene.cluster.failover = FailoverKey{.leader = MemberName("n1"), .candidate = MemberName("n3"), .revision = {70}};
  EXPECT_THAT(decided(scene), FiredRule("give-way"));
}

TEST(Leader, AKeyThatWasGoneBeginsANewTermBeforeTheKeeperSaysSo) {
  auto scene = a_healthy_leader();
  scene.settings.dynamic.failsafe_mode = true;
  scene.cluster.failsafe = actions_of<WriteFailsafe>(decided(scene)).at(0).members;
  scene.cluster.members.clear();
  scene.cluster.leader.reset();
  scene.memory = decided(scene).memory;
  scene.led_by("n1");
  EXPECT_FALSE(has<WriteFailsafe>(decided(scene))) << "the others have had no time to come back";
}

}  // namespace
}  // namespace matriarch::rules::testing
