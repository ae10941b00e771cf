#include "model/timestamp.hpp"
#include "unit/rules/observations.hpp"

namespace matriarch::rules::testing {
namespace {

Scene in_strict_mode(Scene scene) {
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  scene.settings.dynamic.synchronous_mode_strict = true;
  scene.cluster.sync = {.leader = MemberName("n1"), .voters = {MemberName("n3")}, .revision = {60}};
  return scene;
}

Scene a_former_primary_with_the_lock() {
  auto scene = in_strict_mode(a_winner_before_promotion());
  scene.seen.postgres.may_have_own_wal = true;
  scene.seen.postgres.state_since = scene.seen.now;
  return scene;
}

TEST(Unconfirmed, ACrashedPrimaryStartsAsAStandbyWhileSomebodyCanReceive) {
  auto scene = in_strict_mode(a_crashed_leader());
  scene.memory.starts.recovering = true;  // nobody took over
  EXPECT_THAT(decided(scene), FiredRule("start-read-only"));
  scene.member("n2").state = scene.member("n3").state = "stopped";
  EXPECT_THAT(decided(scene), FiredRule("start-read-only")) << "a voter may come back, and lead";
  scene.cluster.sync.voters.clear();
  EXPECT_THAT(decided(scene), FiredRule("restart-in-place"));
}

TEST(Unconfirmed, ARestartWithoutAnyStandbyEndsAsAStandbyWhoeverIsOnRecord) {
  auto scene = in_strict_mode(a_healthy_leader());
  scene.seen.wishes = {{.kind = OperatorWish::Kind::kRestart, .id = 1}};
  const auto role = [&] { return task_in(decided(scene)).value_or(TaskRequest{}).role; };
  scene.seen.postgres.wal_senders.clear();
  EXPECT_EQ(role(), PostgresRole::kReplica);
  scene.cluster.sync.voters.clear();
  EXPECT_EQ(role(), PostgresRole::kReplica);
  scene.member("n2").state = scene.member("n3").state = "stopped";
  EXPECT_EQ(role(), PostgresRole::kPrimary) << "nobody could receive, or lead";
}

TEST(Unconfirmed, AVoterThatLacksWhatTheNewPrimaryShowsLeavesTheRecord) {
  auto scene = in_strict_mode(a_winner_before_promotion());
  const MemberName former("n3");
  const MemberName other("n2");
  scene.cluster.sync = {.leader = former, .voters = {MemberName("n1"), other}, .revision = {60}};
  const Lsn mine = scene.seen.postgres.lsn;
  scene.cluster.status.slots["n3"] = scene.memory.rhythm.status_optime = scene.cluster.status.optime = mine;
  scene.memory.rhythm.status_term = scene.seen.lease.term;
  const auto voters = [&] { return actions_of<WriteSync>(decided(scene)).at(0).voters; };
  scene.seen.peers.clear();
  EXPECT_THAT(voters(), ::testing::ElementsAre(former));
  scene.answers("n2", a_standby_at(scene, Lsn{mine.value - 8}));
  EXPECT_THAT(voters(), ::testing::ElementsAre(former));
  scene.answers("n2", a_standby_at(scene, mine));
  EXPECT_THAT(voters(), ::testing::ElementsAre(other, former));
}

TEST(Unconfirmed, ItIsPromotedWhenTheVoterHasItsWal) {
  auto scene = a_former_primary_with_the_lock();
  auto& node = scene.seen.postgres;
  node.wal_senders = {{.application_name = MemberName("n3"), .flush = Lsn{node.lsn.value - 8}},
                      {.application_name = MemberName("n2"), .flush = node.lsn}};
  EXPECT_THAT(decided(scene), FiredRule("own-wal-only-here"));
  EXPECT_THAT(decided(scene), KeepsLease());
  node.wal_senders.front().flush = node.lsn;
  EXPECT_THAT(decided(scene), FiredRule("promote"));
}

TEST(Unconfirmed, ANewPrimaryHandsOverWhenItsSuccessorStreams) {
  for (const char* candidate : {"n3", ""}) {
    auto scene = in_strict_mode(a_healthy_leader());
    scene.settings.dynamic.synchronous_mode_strict = false;
    scene.answers("n3", a_standby_at(scene, scene.seen.postgres.lsn));
    scene.cluster.failover = {.leader = MemberName("n1"), .candidate = MemberName(candidate), .revision = {70}};
    scene.seen.postgres.state_since = scene.seen.now;
    scene.seen.postgres.wal_senders = {{.application_name = MemberName("n2")}};
    EXPECT_THAT(decided(scene), FiredRule("request-awaits-stream"));
    EXPECT_THAT(decided(scene), FiredRule("serve"));
    scene.seen.postgres.wal_senders.push_back({.application_name = MemberName("n3")});
    EXPECT_THAT(decided(scene), FiredRule("give-way"));
  }
}

TEST(Unconfirmed, AVoterThatIsDownIsNotWaitedFor) {
  auto scene = a_former_primary_with_the_lock();
  scene.member("n3").state = "stopped";
  scene.seen.postgres.wal_senders = {{.application_name = MemberName("n2"), .flush = scene.seen.postgres.lsn}};
  EXPECT_THAT(decided(scene), FiredRule("promote"));
}

// As after an outage of the store, when the members' keys are not back yet. It stays on the record, and may lead next.
TEST(Unconfirmed, TheLastVoterIsWaitedForThoughItIsAway) {
  auto scene = a_former_primary_with_the_lock();
  scene.member("n2").state = scene.member("n3").state = "stopped";
  EXPECT_THAT(decided(scene), FiredRule("own-wal-only-here"));
  scene.seen.postgres.state_since = scene.seen.now - 16s;
  EXPECT_THAT(decided(scene), FiredRule("promote"));
}

TEST(Unconfirmed, WhoMayNotBePromotedStartsInPlace) {
  auto scene = in_strict_mode(a_crashed_leader());
  scene.memory.starts.recovering = true;
  scene.settings.tags.custom["nofailover"] = true;
  EXPECT_THAT(decided(scene), FiredRule("restart-in-place"));
}

TEST(Unconfirmed, ALoopOfCrashesMakesThreeTimelinesAtMost) {
  auto scene = in_strict_mode(a_crashed_leader());
  scene.memory.starts.recovering = true;
  scene.cluster.history = HistoryKey{};
  for (std::uint32_t timeline = 1; timeline <= 3; ++timeline) {
    EXPECT_THAT(decided(scene), FiredRule("start-read-only"));
    scene.cluster.history->lines.push_back(
        {.timeline = {timeline}, .timestamp = format_timestamp(scene.seen.wall_now), .new_leader = "n1"});
  }
  EXPECT_THAT(decided(scene), FiredRule("restart-in-place"));
}

TEST(Unconfirmed, ItDoesNotWaitForEver) {
  auto scene = a_former_primary_with_the_lock();
  scene.memory.candidacy.asked_at = scene.seen.postgres.state_since = scene.seen.now - 15s;
  EXPECT_THAT(decided(scene), FiredRule("promote"));
}

}  // namespace
}  // namespace matriarch::rules::testing
