#include "unit/rules/observations.hpp"

namespace matriarch::rules::testing {
namespace {

bool has_duty(const Scene& scene, std::string_view duty) {
  return std::ranges::contains(decided(scene).duties, duty);
}

Scene with_takeover(Scene scene) {
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  scene.settings.dynamic.takeover = true;
  for (auto& [name, member] : scene.cluster.members) member.notes.knows_fence = true;
  return scene;
}

Scene a_standby_of_a_silent_primary() {
  Scene scene = with_takeover(a_streaming_replica());
  scene.cluster.leader->session = 77;
  scene.cluster.sync = {.leader = MemberName("n2"), .voters = {MemberName("n1")}, .revision = {60}, .offer = 77};
  scene.memory.evidence.goal = {.server_start = scene.seen.postgres.postmaster_start_time, .is_reached = true};
  scene.seen.hosts[MemberName("n2")] = {.was_reached = true, .missed = 1};
  return scene;
}

TEST(Takeover, EachConditionAloneKeepsAStandbyFromSealing) {
  ASSERT_TRUE(has_duty(a_standby_of_a_silent_primary(), "seal"));
  const std::map<std::string, void (*)(Scene&)> conditions{
      {"off", [](Scene& s) { s.settings.dynamic.takeover = false; }},
      {"pause", [](Scene& s) { s.settings.dynamic.pause = true; }},
      {"an earlier offer", [](Scene& s) { ++s.cluster.leader->session; }},
      {"Patroni", [](Scene& s) { s.member("n3").notes.knows_fence = false; }},
      {"not synchronous", [](Scene& s) { s.cluster.sync.voters = {MemberName("n3")}; }},
      {"restarted", [](Scene& s) { s.seen.postgres.postmaster_start_time = "again"; }},
      {"a firewall", [](Scene& s) { s.seen.hosts.begin()->second.was_reached = false; }},
      {"only the agent is gone", [](Scene& s) { s.seen.hosts.begin()->second.refuses = true; }},
      {"a false alarm", [](Scene& s) { s.memory.suspicion = {.false_alarms = 1, .false_alarm_at = s.seen.now}; }},
      {"consent", [](Scene& s) { s.seen.failsafe = {.last_update = s.seen.now, .name = MemberName("n2")}; }},
  };
  for (const auto& [condition, change] : conditions) {
    Scene scene = a_standby_of_a_silent_primary();
    change(scene);
    EXPECT_FALSE(has_duty(scene, "seal")) << condition;
  }
}

TEST(Takeover, ARefusalCountsOnlyWithTheEndOfAStream) {
  Scene scene = a_standby_of_a_silent_primary();
  scene.seen.hosts.begin()->second.refuses = true;
  scene.seen.postgres.replication_state = {};
  scene.memory.standby.stream = {.since = scene.seen.now - 1s};
  EXPECT_TRUE(has_duty(scene, "seal"));
  scene.memory.standby.stream = {.since = scene.seen.now - 60s};
  EXPECT_FALSE(has_duty(scene, "seal"));
}

TEST(Takeover, PatienceIsSkippedOnlyWhereAgentAndServerAreGone) {
  Scene scene = a_standby_of_a_silent_primary();
  scene.settings.dynamic.takeover_after = 1300ms;
  auto& host = scene.seen.hosts.begin()->second;
  host.missed = 10;
  EXPECT_FALSE(has_duty(scene, "seal")) << "a second is borne";
  host.missed = 11;
  EXPECT_TRUE(has_duty(scene, "seal"));
  host.missed = 1;
  scene.seen.postgres.replication_state = {};
  scene.memory.standby.stream = {.since = scene.seen.now - 50ms};
  EXPECT_FALSE(has_duty(scene, "seal")) << "the host says nothing";
  host.refuses = true;
  EXPECT_TRUE(has_duty(scene, "seal"));
}

TEST(Takeover, OneSilenceIsOneFalseAlarm) {
  Scene scene = a_standby_of_a_silent_primary();
  const auto veto = [&] {
    scene.seen.hosts.begin()->second.missed *= 4;
    ASSERT_TRUE(has_duty(scene, "seal"));
    scene.memory = decided(scene).memory;
    scene.cluster.sync.revision.value += 2;
    ASSERT_TRUE(has_duty(scene, "seal-gone"));
    scene.memory = decided(scene).memory;
  };
  for (int seal = 0; seal < 3; ++seal) veto();
  EXPECT_EQ(scene.memory.suspicion.false_alarms, 1);
  scene.memory.suspicion.since = scene.seen.now + 1ms;
  veto();
  EXPECT_EQ(scene.memory.suspicion.false_alarms, 2);
}

TEST(Takeover, AStandbyThatWasCutOffItselfSwitchesNobodyOff) {
  Scene scene = a_streaming_replica();
  scene.settings.fence_command = "power-off";
  scene.cluster.leader->revision = {50};
  scene.seen.hosts[MemberName("n2")] = {.was_reached = true, .missed = 9};
  scene.memory.suspicion.since = scene.seen.now - 900ms;
  scene.seen.store.read_at = scene.seen.now - 600ms;
  EXPECT_FALSE(decided(scene).needs.fence_command);
  EXPECT_TRUE(decided(scene).needs.poll_peers.contains(MemberName("n2")));
  for (const bool answers : {true, false}) {
    scene.seen.peers[MemberName("n2")].asked_at = scene.seen.now;
    scene.seen.peers[MemberName("n2")].reachable = answers;
    EXPECT_EQ(decided(scene).needs.fence_command.has_value(), !answers);
  }
}

TEST(Takeover, NeitherAnEarlierCutNorAnOperatorStandsInForTheCut) {
  Scene scene = a_standby_of_a_silent_primary();
  scene.cluster.sync.fenced = {MemberName("n2")};
  scene.cluster.failover = {.candidate = MemberName("n1")};
  scene.seen.cut_for = {59};
  EXPECT_FALSE(decided(scene).needs.cut) << "the primary may still veto";
  scene.memory = decided(scene).memory;
  scene.seen.postgres.observed_at = scene.seen.now += 150ms;
  EXPECT_THAT(decided(scene), FiredRule("await-own-cut"));
  EXPECT_EQ(decided(scene).needs.cut, Revision{60});
  scene.seen.cut_for = {60};
  EXPECT_THAT(decided(scene), FiredRule("commit-take-over"));
}

TEST(Takeover, ARaceForAFreeKeyNeedsCutsOnlyAfterOneThatWasCommitted) {
  Scene scene = a_standby_of_a_silent_primary();
  scene.cluster.leader.reset();
  scene.cluster.sync.fenced = {MemberName("n2")};
  EXPECT_FALSE(decided(scene).needs.cut);
  scene.cluster.sync.fenced = {MemberName("n3")};
  EXPECT_THAT(decided(scene), FiredRule("await-own-cut"));
  EXPECT_TRUE(decided(scene).needs.cut);
}

TEST(Takeover, APrimaryVetoesASealButNeverACommit) {
  Scene scene = with_takeover(a_healthy_leader());
  scene.cluster.sync = {.leader = MemberName("n1"), .revision = {60}, .fenced = {MemberName("n1")}};
  EXPECT_TRUE(has_duty(scene, "veto"));
  scene.cluster.sync.leader = MemberName("n2");
  EXPECT_FALSE(has_duty(scene, "veto"));
  EXPECT_THAT(decided(scene), FiredRule("deposed"));
  EXPECT_TRUE(decided(scene).memory.primary.may_be_replaced);
}

TEST(Takeover, APrimaryThatIsCutOffStopsWhenItsSilenceIsOverAndNotBefore) {
  Scene scene = with_takeover(a_healthy_leader());
  scene.settings.dynamic.timing = {.ttl = 12s, .loop_wait = 1s, .retry_timeout = 3s};
  scene.cluster.sync = {.leader = MemberName("n1"), .voters = {MemberName("n2")}, .revision = {60}, .offer = 77};
  scene.seen.hosts[MemberName("n2")] = {.was_reached = true, .missed = 30};
  scene.seen.store.read_at = scene.seen.now - 10s;
  scene.memory.primary.doubted_at = scene.seen.now - 5s;
  EXPECT_NE(decided(scene).rule, "cut-off");
  scene.memory.primary.doubted_at = scene.seen.now - 5'400ms;
  EXPECT_THAT(decided(scene), FiredRule("cut-off"));
  scene.seen.hosts[MemberName("n2")].missed = 0;
  EXPECT_NE(decided(scene).rule, "cut-off") << "the network is back, and the store about to be";
}

}  // namespace
}  // namespace matriarch::rules::testing
