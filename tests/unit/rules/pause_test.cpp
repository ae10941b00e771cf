#include "model/timestamp.hpp"
#include "unit/rules/observations.hpp"

namespace matriarch::rules::testing {
namespace {

using ::testing::Not;

// The lease of a primary that believes in the pause ends nothing.
TEST(Race, AfterAPauseNobodyLeadsBeforeItsPrimaryWasHeard) {
  auto scene = a_leaderless_cluster();
  Cluster before = *scene.memory.evidence.last_locked_view;
  before.members.at(MemberName("n2")).paused = true;
  scene.memory.evidence.last_locked_view = std::make_shared<const Cluster>(before);
  scene.cluster.members.erase(MemberName("n2"));
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("pause-may-go-on"));
  EXPECT_FALSE(has<AcquireLease>(decision));
  // It was cut off before it could say that it had heard of the pause,
  before.members.at(MemberName("n2")).paused = false;
  before.config = ConfigKey{.document = {{"pause", true}}, .valid = true, .revision = {50}};
  scene.memory.evidence.last_locked_view = std::make_shared<const Cluster>(before);
  EXPECT_THAT(decided(scene), FiredRule("pause-may-go-on"));
  // also where it can confirm nothing: it still answers reads;
  auto synchronous = scene;
  synchronous.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  synchronous.cluster.sync = {.leader = MemberName("n2"), .voters = {MemberName("n1")}, .revision = {60}};
  synchronous.seen.now += 3600s;
  EXPECT_THAT(decided(synchronous), FiredRule("pause-may-go-on"));
  // or says that it is a standby,
  scene.answers("n2", a_standby_at(scene, Lsn{0x5000000}));
  const auto heard = decided(scene);
  EXPECT_THAT(heard, FiredRule("race-after-pause"));  // what others answered before counts no more
  scene.memory.evidence.pause.primary_has_stopped = heard.memory.evidence.pause.primary_has_stopped;
  EXPECT_TRUE(has<AcquireLease>(decided(scene)));
  // but said so before the pause was over;
  scene.memory.evidence.pause = {.ended_at = scene.seen.now};
  EXPECT_FALSE(has<AcquireLease>(decided(scene)));
  // or it has published since that it knows, and went then.
  scene.add_member("n2", "primary", Lsn{0x5000000}).revision = {41};
  scene.memory.evidence.pause = {.primary_has_stopped = true};
  scene.answers("n2", {.error = "connection refused"});
  EXPECT_TRUE(has<AcquireLease>(decided(scene)));
}

// The pause ends while its primary still counts as the leader: by the members' consent, or because its lock outlasts
// its member key.
TEST(Race, APauseIsNotForgottenWhileItsPrimaryOutlastsItsKey) {
  for (const bool by_consent : {true, false}) {
    auto scene = a_streaming_replica();
    scene.member("n2").paused = true;
    scene.memory.evidence.last_locked_view = std::make_shared<const Cluster>(scene.cluster);
    scene.cluster.members.erase(MemberName("n2"));
    if (by_consent) {
      scene.cluster.leader.reset();
      scene.seen.failsafe = FailsafeRecord{
          .last_update = scene.seen.now, .name = MemberName("n2"), .conn_url = "postgres://10.0.0.2:5432/postgres"};
    }
    auto later = a_leaderless_cluster();
    later.cluster.members.erase(MemberName("n2"));
    later.memory.evidence.last_locked_view = decided(scene).memory.evidence.last_locked_view;
    EXPECT_THAT(decided(later), FiredRule("pause-may-go-on")) << by_consent;
  }
}

TEST(Race, AKeyFromBeforeAShortPauseDoesNotSayThatItIsOver) {
  auto scene = a_streaming_replica();
  Cluster in_pause = scene.cluster;
  in_pause.config = ConfigKey{.document = {{"pause", true}}, .valid = true, .revision = {50}};
  const auto remembered = scene.memory.evidence.last_locked_view = std::make_shared<const Cluster>(in_pause);
  scene.memory.evidence.pause.ended_at = scene.seen.now;
  auto later = a_leaderless_cluster();
  later.add_member("n2", "primary", Lsn{0x5000000});
  later.memory.evidence.last_locked_view = decided(scene).memory.evidence.last_locked_view;
  EXPECT_THAT(decided(later), FiredRule("pause-may-go-on"));
  // It writes its key, or keeps its lock.
  auto written = scene;
  written.member("n2").revision = {51};
  EXPECT_NE(decided(written).memory.evidence.last_locked_view, remembered);
  *scene.memory.evidence.pause.ended_at -= 2 * scene.settings.dynamic.timing.ttl;
  EXPECT_NE(decided(scene).memory.evidence.last_locked_view, remembered);
}

TEST(Follower, ForgetsThePrimaryOfAPauseOnBehalfOfPatroni) {
  auto scene = a_streaming_replica();
  scene.settings.dynamic.paused_primary = MemberName("n2");
  scene.settings.dynamic.document = {{"matriarch", {{"paused_primary", "n2"}}}};
  scene.cluster.config = ConfigKey{.document = scene.settings.dynamic.document, .valid = true, .revision = {50}};
  EXPECT_TRUE(has<WriteConfig>(decided(scene)));
  scene.member("n2").notes.matriarch_version = "1";
  EXPECT_FALSE(has<WriteConfig>(decided(scene)));
}

TEST(Pause, APromotionThatIsUnderWayKeepsTheLock) {
  auto scene = a_winner_before_promotion();
  scene.settings.dynamic.pause = true;
  scene.seen.postgres.role = PostgresRole::kPromoted;
  EXPECT_THAT(decided(scene), FiredRule("promoting-in-pause"));
  EXPECT_THAT(decided(scene), KeepsLease());
}

TEST(Pause, TheLeaderOfAStandbyClusterIsNotPromotedByARequest) {
  auto scene = a_winner_before_promotion();
  scene.settings.dynamic.pause = true;
  scene.settings.dynamic.standby_cluster = StandbyClusterSettings{.host = "elsewhere", .port = "5432"};
  scene.cluster.failover = FailoverKey{.candidate = MemberName("n1"), .revision = {9}};
  EXPECT_THAT(decided(scene), Not(FiredRule("promote-in-pause")));
}

TEST(Maintenance, OfThisMemberLeavesWhatIsStopped) {
  auto scene = a_streaming_replica();
  scene.seen.postgres.is_running = false;
  scene.seen.postgres.state = PostgresState::kStopped;
  scene.seen.postgres.control->cluster_state = "shut down in recovery";
  scene.memory.comparison.state = RewindState::kNotNeeded;
  scene.settings.dynamic.maintenance[MemberName("n1")] = {.by = "root@a"};
  EXPECT_THAT(decided(scene), FiredRule("down-in-maintenance"));
  EXPECT_FALSE(has<StartTask>(decided(scene)));
  scene.seen.postgres.data_directory = DataDirectory::kEmpty;
  EXPECT_THAT(decided(scene), FiredRule("empty-in-maintenance"));
}

TEST(Maintenance, OfADrainedMemberEndsWithItsBootAndNotWithASetClock) {
  auto scene = a_streaming_replica();
  auto& dynamic = scene.settings.dynamic;
  const auto drained = [&](const char* member, std::chrono::seconds before_this_boot) {
    const auto booted_at = std::chrono::floor<std::chrono::seconds>(
        scene.seen.wall_now - scene.seen.now.time_since_epoch() - before_this_boot);
    dynamic.document.clear();
    dynamic.document["matriarch"]
        .emplace_object()["maintenance"]
        .emplace_object()[member]
        .emplace_object()["booted_at"] = format_timestamp(booted_at);
    dynamic.maintenance = {{MemberName(member), {}}};
    scene.cluster.config = ConfigKey{.document = dynamic.document, .valid = true, .revision = {8}};
    return actions_of<WriteConfig>(decided(scene));
  };
  EXPECT_TRUE(drained("n1", 10s).empty());
  EXPECT_TRUE(drained("n2", 3600s).empty()) << "this host's boot says nothing of another's";
  ASSERT_EQ(drained("n1", 3600s).size(), 1u);
  EXPECT_TRUE(drained("n1", 3600s).front().document.empty());
}

TEST(Maintenance, EndsWhenItsTimeIsOver) {
  auto scene = a_healthy_leader();
  auto& dynamic = scene.settings.dynamic;
  dynamic.document =
      boost::json::parse(
          R"({"ttl": 30, "pause": true, "matriarch": {"pause": {"by": "a"}, "maintenance": {"n2": {}, "n3": {}}}})")
          .as_object();
  scene.cluster.config = ConfigKey{.document = dynamic.document, .valid = true, .revision = {8}};
  dynamic.pause = true;
  dynamic.pause_note = {.until = scene.seen.wall_now - 1s, .by = "a"};
  dynamic.maintenance = {{MemberName("n2"), {.until = scene.seen.wall_now - 1s}}, {MemberName("n3"), {}}};
  auto decision = decided(scene);
  ASSERT_EQ(actions_of<WriteConfig>(decision).size(), 1u);
  EXPECT_EQ(boost::json::serialize(actions_of<WriteConfig>(decision).front().document),
            R"({"ttl":30,"matriarch":{"maintenance":{"n3":{}}}})");
  EXPECT_EQ(actions_of<WriteConfig>(decision).front().expected, Revision{8});
  // Patroni's tool ended the pause and left the note.
  dynamic.pause = false;
  dynamic.maintenance.clear();
  dynamic.document = boost::json::parse(R"({"ttl": 30, "matriarch": {"pause": {"by": "a"}}})").as_object();
  scene.cluster.config->document = dynamic.document;
  EXPECT_EQ(boost::json::serialize(actions_of<WriteConfig>(decided(scene)).front().document), R"({"ttl":30})");
}

// Its agent was stopped, its server was not: in pause nobody else would stop it.
TEST(Pause, ARequestedFailoverWaitsForTheEndOfThePrimaryThatStillStreams) {
  auto scene = a_leaderless_cluster();
  scene.settings.dynamic.pause = true;
  scene.cluster.failover = FailoverKey{.candidate = MemberName("n1")};
  scene.seen.postgres.replication_state = ReplicationState::kStreaming;
  EXPECT_THAT(decided(scene), FiredRule("old-primary-still-runs"));
  EXPECT_FALSE(has<AcquireLease>(decided(scene)));
  scene.answers("n2", a_standby_at(scene, Lsn{0x5000000}));  // it has stepped down
  EXPECT_TRUE(has<AcquireLease>(decided(scene)));
  scene.answers("n2", {.error = "connection refused"});
  scene.seen.postgres.replication_state = ReplicationState::kNone;
  EXPECT_TRUE(has<AcquireLease>(decided(scene)));
}

// Its agent may be back and know of the end of the pause, and still have to take the lock before it can hand over.
TEST(Pause, TheEndOfThePauseDoesNotLetThatFailoverThrough) {
  auto scene = a_leaderless_cluster();
  scene.cluster.failover = FailoverKey{.candidate = MemberName("n1")};
  scene.seen.postgres.replication_state = ReplicationState::kStreaming;
  EXPECT_TRUE(has<AcquireLease>(decided(scene)));  // without a pause its lease has ended it
  auto restarted = scene;
  scene.memory.evidence.pause.ended_at = scene.seen.now;
  EXPECT_THAT(decided(scene), FiredRule("old-primary-still-runs"));

  restarted.memory.evidence.last_locked_view.reset();
  restarted.cluster.members.erase(MemberName("n2"));
  restarted.settings.dynamic.paused_primary = MemberName("n2");
  EXPECT_THAT(decided(restarted), FiredRule("old-primary-still-runs"));
  auto cascading = restarted;
  cascading.seen.postgres.upstream = Upstream{.name = MemberName("n3"), .host = "10.0.0.3", .port = "5432"};
  cascading.cluster.members.at(MemberName("n3")).replication_state = "streaming";
  EXPECT_THAT(decided(cascading), FiredRule("old-primary-still-runs"));
  cascading.cluster.members.at(MemberName("n3")).replication_state = "";
  EXPECT_TRUE(has<AcquireLease>(decided(cascading)));
  restarted.seen.postgres.replication_state = ReplicationState::kNone;
  EXPECT_TRUE(has<AcquireLease>(decided(restarted)));
}

}  // namespace
}  // namespace matriarch::rules::testing
