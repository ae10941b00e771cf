// Permanent logical slots on standbys, what is published of slots, and requests around a promotion.
#include <gtest/gtest.h>

#include "rules/lifecycle/member_document.hpp"
#include "unit/rules/observations.hpp"

namespace matriarch::rules::testing {
namespace {

Scene a_replica_without_a_slot() {
  auto scene = a_streaming_replica();
  scene.seen.postgres.slots_to_copy = {"changes"};
  return scene;
}
// As the agent does after each look: what was decided is remembered, and published.
Decision decided_again(Scene& scene, Milliseconds later) {
  auto decision = decided(scene);
  scene.memory = decision.memory;
  for (const auto& publish : actions_of<PublishMember>(decision)) scene.member("n1").set_document(publish.document);
  scene.member("n1").session = kMySession;
  scene.seen.now += later;
  return decision;
}

TEST(LogicalSlots, AMissingOneIsCopiedFromThePrimary) {
  auto scene = a_replica_without_a_slot();
  EXPECT_THAT(decided_again(scene, 100ms), FiredRule("slots-await-turn"));
  decided_again(scene, 600ms);
  const auto decision = decided(scene);
  EXPECT_THAT(decision, FiredRule("copy-slots"));
  ASSERT_TRUE(task_in(decision));
  EXPECT_EQ(task_in(decision)->kind, TaskKind::kCopySlots);
  EXPECT_EQ(task_in(decision)->source, MemberName("n2"));
}

TEST(LogicalSlots, AFailoverSlotIsLackingUntilItsCopyWouldLast) {
  auto scene = a_streaming_replica();
  scene.member("n2").notes.failover_slots = {"nightly"};
  const auto lacks_it = [&] {
    decided_again(scene, 20s);
    return !scene.member("n1").notes.lacks_slots.empty();
  };
  EXPECT_FALSE(lacks_it()) << "it is not set to copy any";
  scene.seen.postgres.syncs_slots = true;
  EXPECT_TRUE(lacks_it());
  scene.seen.postgres.slots = {{.name = "nightly", .logical = true, .failover = true, .is_lasting = false}};
  EXPECT_TRUE(lacks_it());
  scene.seen.postgres.slots.front().is_lasting = true;
  EXPECT_FALSE(lacks_it());
}

TEST(LogicalSlots, AreNamedForAsLongAsTheKeySaysPrimary) {
  auto scene = a_crashed_leader();
  scene.seen.postgres.slots = {{.name = "copied", .logical = true, .failover = true, .is_lasting = true},
                               {.name = "unkept", .logical = true, .is_lasting = true}};
  const auto published = [&] { return member_document({scene.observation(), scene.memory}); };
  ASSERT_EQ(published().at("role"), "primary");
  model::Member& key = scene.member("n1");
  key.set_document(published());
  EXPECT_THAT(key.notes.failover_slots, ::testing::ElementsAre("copied"));
  EXPECT_THAT(key.notes.unkept_slots, ::testing::ElementsAre("unkept"));

  scene.seen.postgres.role = model::PostgresRole::kDemoted;
  key.set_document(published());
  EXPECT_THAT(key.notes.failover_slots, ::testing::IsEmpty());
  EXPECT_THAT(key.notes.unkept_slots, ::testing::IsEmpty());
}

TEST(LogicalSlots, StandbysAreRestartedOneAfterAnother) {
  auto scene = a_replica_without_a_slot();
  scene.member("n3").notes.copies_slots = true;
  decided_again(scene, 100ms);
  decided_again(scene, 600ms);
  EXPECT_THAT(decided(scene), FiredRule("copy-slots")) << "n1 goes before n3, which only waits";
  scene.member("n3").state = "starting";
  EXPECT_THAT(decided(scene), FiredRule("slots-await-turn"));
}

TEST(LogicalSlots, ANewCopyIsNotInServiceBeforeItHasThem) {
  auto scene = a_replica_without_a_slot();
  scene.settings.dynamic.slots["changes"] =
      boost::json::object{{"type", "logical"}, {"database", "postgres"}, {"plugin", "pgoutput"}};
  scene.member("n3").notes.copies_slots = true;
  scene.member("n3").state = "creating replica";
  scene.cluster.status.slots["changes"] = Lsn{100};
  scene.memory.standby.copied_at = scene.memory.rhythm.member_written_at = scene.seen.now;
  scene.seen.now += 1s;
  EXPECT_THAT(decided(scene), FiredRule("copy-slots")) << "nobody uses it: it awaits no turn";

  const auto published = [&] {
    const auto publishes = actions_of<PublishMember>(decided(scene));
    if (publishes.empty()) return std::string();
    const auto& document = publishes.front().document;
    const auto* streams = document.if_contains("replication_state");  // what a listing shows before anything else
    return std::string((streams ? *streams : document.at("state")).as_string());
  };
  scene.seen.postgres.slots_to_copy.clear();  // it has not looked yet
  EXPECT_EQ(published(), "creating replica");
  const Scene about_to_restart = scene;
  scene.member("n3").tags.custom["nostream"] = true;
  scene.settings.tags.custom["replicatefrom"] = "n3";
  EXPECT_EQ(published(), "streaming") << "it is not meant to have them";
  for (const int reason : {0, 1, 2, 3}) {
    scene = about_to_restart;
    if (reason == 0) scene.cluster.status.slots.erase("changes");
    if (reason == 1) scene.settings.tags.custom["nofailover"] = true;
    if (reason == 2) scene.settings.dynamic.pause = true;
    if (reason == 3) scene.memory.standby.slot_copy_failed_at = scene.seen.now;
    EXPECT_EQ(published(), "streaming") << "no restart is at hand: " << reason;
  }
  scene = about_to_restart;
  scene.seen.postgres.slots.push_back({.name = "changes", .logical = true});
  EXPECT_EQ(published(), "streaming");
}

TEST(LogicalSlots, NothingIsRestartedInPauseNorForAPrimaryWithoutStoreNorAgainAtOnce) {
  for (const int reason : {0, 1, 2, 3}) {
    auto scene = a_replica_without_a_slot();
    if (reason == 0) scene.settings.dynamic.pause = true;
    if (reason == 1) scene.seen.failsafe = FailsafeRecord{.last_update = scene.seen.now, .name = MemberName("n2")};
    if (reason == 2) scene.memory.standby.slot_copy_failed_at = scene.seen.now - 1s;
    if (reason == 3) scene.seen.postgres.replication_state = ReplicationState::kNone;
    EXPECT_THAT(decided(scene), ::testing::Not(FiredRule("slots-await-turn"))) << reason;
  }
}

TEST(LogicalSlots, CommitsDoNotWaitForAStandbyThatIsRestarted) {
  auto scene = a_replica_without_a_slot();
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  scene.cluster.sync = {.leader = MemberName("n2"), .voters = {MemberName("n1")}, .revision = {9}};
  decided_again(scene, 100ms);
  decided_again(scene, 600ms);
  EXPECT_THAT(decided(scene), FiredRule("leave-sync-before-slots"));
}

// ---- what is published ---------------------------------------------------------------------------------------------

TEST(Status, PermanentPhysicalSlotsAreNotRetainedHoweverTheyAreWritten) {
  for (const char* written :
       {"null", "0", "\"\"", "{}", "false", R"({"type": "physical"})", R"({"cluster_type": "primary"})"}) {
    auto scene = a_healthy_leader();
    scene.settings.dynamic.slots = {{"n2", boost::json::parse(written)}};
    scene.cluster.status.retain_slots = {"n1", "n2", "n3"};  // from before it was permanent
    for (const char* name : {"n2", "n3"}) scene.seen.postgres.slots.push_back({.name = name, .restart_lsn = {100}});
    const auto writes = actions_of<WriteStatus>(decided(scene));
    ASSERT_EQ(writes.size(), 1u);
    EXPECT_EQ(writes.front().status.retain_slots, (std::vector<std::string>{"n1", "n3"})) << written;
  }
}

TEST(Status, TheSlotOfARemovedMemberIsNotRetainedUnlessItIsBack) {
  auto scene = a_healthy_leader();
  for (const char* name : {"n2", "n8", "n9"}) {
    scene.memory.primary.retained_slots[name] = scene.seen.now;
    scene.cluster.status.retain_slots.emplace_back(name);
    scene.seen.postgres.slots.push_back({.name = name, .restart_lsn = {100}});
    scene.cluster.roster.entries[MemberName(name)].state = model::RosterEntry::State::kRemoved;
  }
  scene.cluster.roster.entries[MemberName("n8")].state = model::RosterEntry::State::kLost;
  const auto writes = actions_of<WriteStatus>(decided(scene));
  ASSERT_EQ(writes.size(), 1u);
  EXPECT_EQ(writes.front().status.retain_slots, (std::vector<std::string>{"n1", "n2", "n8"}));
}

TEST(Status, ANewTermForgetsNoAbsentMember) {
  auto scene = a_healthy_leader();
  scene.memory.primary.retained_slots["n9"] = scene.seen.now - 1h;
  std::get<Leading>(scene.memory.role).serving_term = 49;
  scene.seen.postgres.slots.push_back({.name = "n9", .restart_lsn = {100}});
  const auto writes = actions_of<WriteStatus>(decided(scene));
  ASSERT_EQ(writes.size(), 1u);
  EXPECT_EQ(writes.front().status.retain_slots, (std::vector<std::string>{"n1", "n9"}));
}

TEST(Member, TagsKeepTheOrderOfTheFile) {
  auto scene = a_healthy_leader();
  scene.settings.tags.custom = {{"zone", "a"}, {"nosync", true}, {"clonefrom", false}, {"nofailover", true}, {"az", 1}};
  scene.seen.now += 1h;
  scene.seen.lease.valid_until += 1h;
  const auto writes = actions_of<PublishMember>(decided(scene));
  ASSERT_EQ(writes.size(), 1u);
  EXPECT_EQ(boost::json::serialize(writes.front().document.at("tags")),
            R"({"zone":"a","nosync":true,"nofailover":true,"az":1})");
}

// The store is away, and slots move with what the primary tells.
TEST(Failsafe, SlotsMoveWithThePositionsOfThePrimary) {
  auto scene = a_streaming_replica();
  scene.seen.store.reachable = false;
  scene.cluster.status.slots = {{"changes", Lsn{100}}};
  scene.seen.failsafe = FailsafeRecord{.last_update = scene.seen.now,
                                       .name = MemberName("n2"),
                                       .conn_url = "postgres://10.0.0.2:5432/postgres",
                                       .api_url = "http://10.0.0.2:8008/patroni",
                                       .slots = {{"changes", Lsn{500}}}};
  scene.seen.now += 10s;
  const auto syncs = actions_of<SyncSlots>(decided(scene));
  ASSERT_EQ(syncs.size(), 1u);
  EXPECT_EQ(syncs.front().view->status.slots.at("changes"), Lsn{500});
  EXPECT_TRUE(syncs.front().view->is_led_by(MemberName("n2")));
}

// ---- requests ------------------------------------------------------------------------------------------------------

TEST(Request, OneThatComesDuringAPromotionIsNotTakenForTheAnsweredOne) {
  auto scene = a_healthy_leader();
  std::get<Leading>(scene.memory.role).serving_term = 0;
  scene.cluster.failover = FailoverKey{.leader = MemberName("n1"), .revision = {60}};  // the lease was won at 50
  EXPECT_THAT(decided(scene), ::testing::Not(FiredRule("answered-request")));
  scene.cluster.failover->revision = {40};
  EXPECT_THAT(decided(scene), FiredRule("answered-request"));
  scene.cluster.failover->scheduled_at = scene.seen.wall_now + 1h;
  EXPECT_THAT(decided(scene), ::testing::Not(FiredRule("answered-request")))
      << "an agent that is restarted keeps what was asked of its node for later";
}

TEST(Request, AScheduleIsNotMissedByASecondHoweverShortTheLoopIs) {
  auto scene = a_healthy_leader();
  scene.settings.dynamic.timing.loop_wait = 500ms;
  scene.cluster.failover =
      FailoverKey{.leader = MemberName("n1"), .scheduled_at = scene.seen.wall_now - 9s, .revision = {60}};
  EXPECT_THAT(decided(scene), ::testing::Not(FiredRule("request-stale")));
  scene.cluster.failover->scheduled_at = scene.seen.wall_now - 11s;
  EXPECT_THAT(decided(scene), FiredRule("request-stale"));
}

// ---- names ---------------------------------------------------------------------------------------------------------

TEST(Names, ALeaderKeyThatAppearedUnderMyNameIsNotMine) {
  auto scene = a_streaming_replica();
  scene.led_by("n1");
  scene.cluster.leader->revision = {120};
  scene.cluster.revision = {130};
  EXPECT_FALSE(has<AcquireLease>(decided(scene)));
  scene.seen.started_on = {125};
  EXPECT_TRUE(has<AcquireLease>(decided(scene)));
}

TEST(Names, APrimaryThatWasRenamedInPauseLeadsAgain) {
  auto scene = a_healthy_leader();
  scene.seen.lease = {.session = {kMySession}};
  scene.settings.dynamic.pause = true;
  scene.settings.dynamic.synchronous_mode = SynchronousMode::kOn;
  scene.cluster.leader.reset();
  scene.cluster.sync = {.leader = MemberName("old-name"), .revision = {9}};
  EXPECT_FALSE(has<AcquireLease>(decided(scene)));
  scene.seen.former_name = MemberName("old-name");
  EXPECT_TRUE(has<AcquireLease>(decided(scene)));
}

}  // namespace
}  // namespace matriarch::rules::testing
