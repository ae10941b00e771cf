#include "unit/rules/observations.hpp"

namespace matriarch::rules::testing {
namespace {

TEST(Reinitialize, IsPossibleWhereNoSystemIdCanBeRead) {
  auto scene = a_streaming_replica();
  auto& postgres = scene.seen.postgres;
  postgres.is_running = postgres.is_primary = false;
  postgres.state = PostgresState::kStopped;
  postgres.system_id.reset();
  postgres.control.reset();
  EXPECT_THAT(decided(scene), FiredRule("system-id-unreadable"));
  scene.seen.wishes = {model::OperatorWish{.kind = model::OperatorWish::Kind::kReinitialize}};
  EXPECT_THAT(decided(scene), FiredRule("reinitialize"));
}

model::OperatorWish a_wish(model::OperatorWish::Kind kind, bool force = false) {
  return {.kind = kind, .id = 7, .force = force};
}
using Wish = model::OperatorWish::Kind;

Scene a_node_without_data() {
  auto scene = a_streaming_replica();
  scene.seen.postgres = {};
  scene.seen.postgres.data_directory = DataDirectory::kEmpty;
  return scene;
}

// By force the running copy is cancelled, once, and the new one is the one that was asked for.
TEST(Reinitialize, TakesTheSlotFromAFirstCopyAndFromAnEarlierReinitialization) {
  for (const auto kind : {TaskKind::kClone, TaskKind::kReinitialize}) {
    auto scene = a_node_without_data();
    scene.seen.task = RunningTask{.request = {.kind = kind, .name = "copy"}};
    scene.seen.wishes = {a_wish(Wish::kReinitialize)};
    EXPECT_FALSE(has<CancelTask>(decided(scene)));
    EXPECT_EQ(actions_of<AnswerWish>(decided(scene)).size(), 1u);
    scene.seen.wishes = {a_wish(Wish::kReinitialize, true)};
    EXPECT_TRUE(has<CancelTask>(decided(scene)));
    scene.seen.task->cancelled = true;
    EXPECT_FALSE(has<CancelTask>(decided(scene)));
    scene.seen.task.reset();
    scene.memory.starts.retry_at = scene.seen.now + 10s;
    const auto task = task_in(decided(scene));
    ASSERT_TRUE(task);
    EXPECT_EQ(task->kind, TaskKind::kReinitialize);
  }
}

TEST(Restart, IsRefusedAtOnceWhereThereIsNoData) {
  auto scene = a_node_without_data();
  scene.seen.wishes = {a_wish(Wish::kRestart)};
  EXPECT_THAT(decided(scene), FiredRule("nothing-to-restart"));
  EXPECT_EQ(actions_of<AnswerWish>(decided(scene)).at(0).status, 503);
}

TEST(Restart, StartsAStoppedServerInPause) {
  auto scene = a_streaming_replica();
  scene.settings.dynamic.pause = true;
  scene.seen.postgres.is_running = false;
  scene.seen.postgres.state = PostgresState::kStopped;
  EXPECT_FALSE(task_in(decided(scene)));
  scene.seen.wishes = {a_wish(Wish::kRestart)};
  EXPECT_EQ(task_in(decided(scene))->kind, TaskKind::kRestart);
  EXPECT_EQ(task_in(decided(scene))->role, PostgresRole::kReplica);
  // What was a primary comes back as one only if nobody leads.
  scene.seen.postgres.role = PostgresRole::kPrimary;
  EXPECT_EQ(task_in(decided(scene))->role, PostgresRole::kReplica);
  scene.cluster.leader.reset();
  EXPECT_EQ(task_in(decided(scene))->role, PostgresRole::kPrimary);
}

TEST(Restart, OfAStandbyNeedsNoLeader) {
  auto scene = a_leaderless_cluster();
  scene.seen.wishes = {a_wish(Wish::kRestart)};
  EXPECT_EQ(task_in(decided(scene))->kind, TaskKind::kRestart);
  scene.seen.wishes = {a_wish(Wish::kReinitialize)};
  EXPECT_THAT(decided(scene), FiredRule("reinitialize-refused"));
}

}  // namespace
}  // namespace matriarch::rules::testing
