#include <gmock/gmock.h>

#include "operations/machines/next.hpp"

namespace matriarch::operations {
namespace {

// Both members were restarted, and answer that they run. Their keys in the store have these states.
Reports after_last_restart(const std::string& of_primary, const std::string& of_standby) {
  model::Cluster cluster;
  Reports reports;
  const auto add = [&](const char* name, const char* role, const std::string& state, const char* answer) {
    model::Member& member = cluster.members[model::MemberName{name}];
    member.name = model::MemberName{name};
    member.role = role;
    member.state = state;
    reports.by_member[name] = {Report::Outcome::kDone, json::parse(answer).as_object(), 200};
  };
  add("a", "primary", of_primary, R"({"patroni":{},"state":"running","role":"primary","xlog":{"location":9}})");
  add("b", "replica", of_standby,
      R"({"patroni":{},"state":"running","role":"replica","replication_state":"streaming"})");
  cluster.leader.emplace().name = model::MemberName{"a"};
  reports.cluster = std::make_shared<const model::Cluster>(std::move(cluster));
  return reports;
}

bool ends_with(const Reports& reports) {
  Operation operation(RollingRestart{});
  operation.state = State::kRunning;
  operation.way = Way::kForward;
  operation.phase = Phase::kRoll;
  for (int i = 0; i < 5 && operation.state == State::kRunning; ++i)
    operation = next(machine_of(operation), operation, reports).operation;
  return operation.state != State::kRunning;
}

// `backup setup` goes on at once, and looks for the members in the store.
TEST(RollingRestart, EndsOnlyWhenTheStoreSaysThatEveryMemberRuns) {
  EXPECT_TRUE(ends_with(after_last_restart("running", "running")));
  EXPECT_FALSE(ends_with(after_last_restart("restarting", "running")));
  EXPECT_FALSE(ends_with(after_last_restart("running", "starting")));
}

// Whether it gets as far as to ask for the restart of `due`, or the switchover from it.
bool takes_down(const std::string& due, const char* more_of_standby) {
  Reports reports = after_last_restart("running", "running");
  reports.waited = std::chrono::seconds(5);
  const json::object more = json::parse(more_of_standby).as_object();
  for (const auto& field : more) reports.by_member["b"].result[field.key()] = field.value();
  Operation operation(RollingRestart{});
  std::get<RollingRestart>(operation.kind).started_before[due] = "";
  operation.state = State::kRunning;
  operation.way = Way::kForward;
  operation.phase = Phase::kRoll;
  for (int i = 0; i < 12 && operation.state == State::kRunning; ++i) {
    operation = next(machine_of(operation), operation, reports).operation;
    if (!std::get<RollingRestart>(operation.kind).done.empty()) return true;
  }
  return false;
}

TEST(RollingRestart, StopsNoServerThatWouldNotStartAgain) {
  EXPECT_TRUE(takes_down("b", "{}"));
  EXPECT_TRUE(takes_down("b", R"({"probes":{"library_missing":[{"says":"is overdue","unknown":true}]}})"));
  EXPECT_FALSE(takes_down("b", R"({"probes":{"library_missing":[{"says":"lacks the library x"}]}})"));
  EXPECT_FALSE(takes_down("b", R"({"postgres":{"troubles":[{"kind":"setting-refused","says":"no"}]}})"));
  EXPECT_FALSE(takes_down("b", R"({"postgres":{"troubles":[{"kind":"disk-full","says":"no"}]}})"));
}

TEST(RollingRestart, HandsOverToNoUnfitStandby) {
  EXPECT_TRUE(takes_down("a", "{}"));
  EXPECT_FALSE(takes_down("a", R"({"matriarch":{"troubles":[{"kind":"replay-stands","says":"no"}]}})"));
}

}  // namespace
}  // namespace matriarch::operations
