#include "unit/rules/observations.hpp"

namespace matriarch::rules::testing {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

constexpr Lsn kEndOfWal{std::uint64_t{1} << 30U};

Scene a_switchover_to(ReplayHold hold, std::uint64_t backlog, Milliseconds age) {
  Scene scene = a_healthy_leader();
  scene.cluster.failover = FailoverKey{};
  scene.cluster.failover->leader = MemberName("n1");
  scene.cluster.failover->candidate = MemberName("n2");
  scene.seen.postgres.state_since = scene.seen.now - 60s;
  std::get<Leading>(scene.memory.role).catch_up = {.since = scene.seen.now - age, .goal = kEndOfWal};
  PeerStatus answer = a_standby_at(scene, kEndOfWal);
  answer.replay = {.position = {kEndOfWal.value - backlog}, .hold = hold, .sessions = "user ann"};
  scene.answers("n2", answer);
  return scene;
}

TEST(CatchUp, ThePrimaryServesUntilTheCandidateHasReplayed) {
  EXPECT_THAT(decided(a_switchover_to(ReplayHold::kNothing, 100'000, 1s)), FiredRule("serve"));
  EXPECT_THAT(decided(a_switchover_to(ReplayHold::kSessions, 0, 1s)), FiredRule("serve"));
  EXPECT_THAT(decided(a_switchover_to(ReplayHold::kNothing, 0, 1s)), FiredRule("give-way"));
}

TEST(CatchUp, APauseOrADelayMayLeaveALittle) {
  for (const ReplayHold hold : {ReplayHold::kPause, ReplayHold::kDelay}) {
    EXPECT_THAT(decided(a_switchover_to(hold, 100'000, 1s)), FiredRule("give-way"));
    EXPECT_THAT(decided(a_switchover_to(hold, 100'000'000, 1s)), Not(FiredRule("give-way")));
  }
}

TEST(CatchUp, ARefusalNamesTheCauseAndStopsNothing) {
  const Decision decision = decided(a_switchover_to(ReplayHold::kSessions, 100, 10s));
  EXPECT_TRUE(has<ClearFailover>(decision));
  EXPECT_FALSE(task_in(decision));
  EXPECT_THAT(decision.notes, ::testing::Contains(HasSubstr("user ann")));
}

TEST(CatchUp, AFailoverDoesNotWait) {
  Scene scene = a_switchover_to(ReplayHold::kSessions, 100, 1s);
  scene.cluster.failover->leader = {};
  EXPECT_THAT(decided(scene), FiredRule("give-way"));
}

TEST(Replay, ReadersAreLeftAloneUnlessARequestForThisMemberIsDue) {
  Scene scene = a_streaming_replica();
  scene.seen.postgres.replay_hold = ReplayHold::kSessions;
  EXPECT_FALSE(has<FreeReplay>(decided(scene)));
  scene.cluster.failover = FailoverKey{};
  scene.cluster.failover->candidate = MemberName("n3");
  EXPECT_FALSE(has<FreeReplay>(decided(scene)));
  scene.cluster.failover->candidate = MemberName("n1");
  EXPECT_TRUE(has<FreeReplay>(decided(scene)));
  scene.cluster.failover->scheduled_at = scene.seen.wall_now + 1h;
  EXPECT_FALSE(has<FreeReplay>(decided(scene)));
}

}  // namespace
}  // namespace matriarch::rules::testing
