#include <gmock/gmock.h>

#include "operations/tables/next.hpp"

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
    operation = next(table_of(operation), operation, reports).operation;
  return operation.state != State::kRunning;
}

// `backup setup` goes on at once, and looks for the members in the store.
TEST(RollingRestart, EndsOnlyWhenTheStoreSaysThatEveryMemberRuns) {
  EXPECT_TRUE(ends_with(after_last_restart("running", "running")));
  EXPECT_FALSE(ends_with(after_last_restart("restarting", "running")));
  EXPECT_FALSE(ends_with(after_last_restart("running", "starting")));
}

}  // namespace
}  // namespace matriarch::operations
