#include "routers/plan.hpp"

#include <gmock/gmock.h>

#include <algorithm>

namespace matriarch::routers {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// A PgBouncer as far as the follower's commands act on it. Each command that is numbered in `failing` does nothing.
struct Pooler {
  const Wanted* wanted = nullptr;
  std::set<int> failing = {};
  int commands = 0;
  std::vector<Step> done = {};
  RouterFiles on_disk = {}, loaded = {};
  std::optional<Access> of_connections = {};
  std::set<std::string> clients_at = {}, clients_of = {};
  std::string wait_limit = "120";

  bool perform(const Order& order) {
    if (failing.contains(commands++)) return false;
    done.push_back(order.step);
    if (order.step == Step::kWriteHba) on_disk.hba = wanted->files.hba;
    if (order.step == Step::kWriteUsers) on_disk.users = wanted->files.users;
    if (order.step == Step::kWriteConfig) on_disk.config = wanted->files.config;
    if (order.step == Step::kReconnect) of_connections = wanted->access;
    if (order.step == Step::kReload) loaded = on_disk;
    if (order.step == Step::kLimitWaits) wait_limit = wanted->wait_limit.value_or("");
    // A client that is ended too early comes back.
    for (const auto& server : order.former_primaries) {
      if (loaded.config == wanted->files.config) clients_at.erase(server.host);
    }
    for (const auto& name : order.former_roles) {
      if (loaded.users == wanted->files.users) clients_of.erase(name);
    }
    if (loaded.users == wanted->files.users) {
      EXPECT_EQ(loaded.hba, wanted->files.hba) << "a user is known before its line";
      EXPECT_TRUE(loaded.users != "users 2" || of_connections == wanted->access)
          << "it gets a former role's connections";
    }
    return true;
  }

  void follow(const Wanted& now, Applied& applied, int rounds = 1) {
    wanted = &now;
    while (rounds-- > 0) applied = apply(now, applied, [this](const Order& order) { return perform(order); });
  }
};

Wanted at_first() {
  return {.files = {"hba 1", "users 1", "primary db1"},
          .primary = model::HostPort{"db1", 5432},
          .config_names_primary = true,
          .access = Access{"run", "stamp 1", {{"ana", {"1", "old", "-1"}}, {"bob", {"2", "his", "-1"}}}},
          .wait_limit = "120"};
}

Wanted after_everything_has_changed() {
  return {.files = {"hba 2", "users 2", "primary db2"},
          .primary = model::HostPort{"db2", 5432},
          .config_names_primary = true,
          .access = Access{"run", "stamp 2", {{"ana", {"3", "new", "-1"}}, {"bob", {"2", "another", "-1"}}}},
          .wait_limit = "12.5"};
}

class Plan : public testing::Test {
 protected:
  Plan() {
    pooler.follow(first, applied);
    pooler.done.clear();
    pooler.commands = 0;
    pooler.clients_at = {"db1"};
    pooler.clients_of = {"ana", "bob"};
  }
  const Wanted first = at_first(), next = after_everything_has_changed();
  Pooler pooler;
  Applied applied;
};

TEST_F(Plan, DoesNothingOnceAllIsApplied) {
  pooler.follow(first, applied, 3);
  EXPECT_THAT(pooler.done, IsEmpty());
  EXPECT_FALSE(lags_in_access(first, applied));
}

TEST_F(Plan, ForgetsNoChangeWhicheverCommandsFail) {
  constexpr int kCommands = 12;  // more than one round has
  for (int failures = 0; failures < 1 << kCommands; ++failures) {
    Pooler struck = pooler;
    for (int command = 0; command < kCommands; ++command) {
      if ((failures >> command & 1) != 0) struck.failing.insert(command);
    }
    Applied seen = applied;
    struck.follow(next, seen, kCommands + 1);
    ASSERT_TRUE(struck.loaded == next.files && struck.of_connections == next.access) << failures;
    ASSERT_THAT(struck.clients_at, IsEmpty()) << failures;
    ASSERT_THAT(struck.clients_of, ElementsAre("bob")) << "a new password ends no client; " << failures;
    ASSERT_EQ(struck.wait_limit, "12.5") << failures;
    ASSERT_FALSE(lags_in_access(next, seen)) << failures;
  }
}

TEST_F(Plan, LagsAfterEachFailureThatLeavesSomebodyIn) {
  for (const int command : {0, 1, 2, 3, 4, 5, 7}) {
    Pooler struck = pooler;
    struck.failing = {command};
    Applied seen = applied;
    struck.follow(next, seen);
    EXPECT_TRUE(lags_in_access(next, seen)) << command;
  }
}

TEST_F(Plan, FreesTheClientsOfEachPrimaryThatItCouldNotFreeBefore) {
  Wanted second = first, third = first;
  second.primary = {"db2", 5432};
  third.primary = {"db3", 5432};
  pooler.failing = {0};
  pooler.follow(second, applied);
  pooler.clients_at.insert("db2");
  pooler.follow(third, applied);
  EXPECT_THAT(pooler.clients_at, IsEmpty());
}

TEST_F(Plan, ReplacesNoConnectionForANewRoleOrAtANewServer) {
  Wanted wanted = first;
  const Roles roles = first.access.value_or(Access()).roles;
  Access more{"run", "stamp 1", roles}, imported{"another run", "stamp 3", roles};
  more.roles["cy"] = {"9", "hers", "-1"};
  imported.roles = more.roles;
  imported.roles["ana"].oid = "77";
  for (const Access& access : {more, imported}) {
    wanted.access = access;
    pooler.follow(wanted, applied);
  }
  EXPECT_THAT(pooler.done, IsEmpty());
}

TEST_F(Plan, ReplacesConnectionsForANewLimit) {
  Wanted wanted = first;
  Access limited = first.access.value_or(Access());
  limited.roles["ana"].connection_limit = "0";
  wanted.access = limited;
  pooler.follow(wanted, applied);
  EXPECT_THAT(pooler.done, ElementsAre(Step::kReconnect));
}

TEST_F(Plan, ReplacesTheGreetingWhenTheServerReportsOtherSettingsAfterARestart) {
  Wanted wanted = first;
  Access restarted = first.access.value_or(Access());
  restarted.run = "another run";
  restarted.defaults = "in_hot_standby";
  wanted.access = restarted;
  pooler.follow(wanted, applied);
  EXPECT_THAT(pooler.done, ElementsAre(Step::kReconnect));
}

TEST_F(Plan, AFollowerThatStartsTrustsNothingOfTheOneBefore) {
  Applied none;
  pooler.follow(first, none);
  EXPECT_THAT(pooler.done, testing::IsSupersetOf({Step::kReconnect, Step::kReload, Step::kFreeClients}));
}

}  // namespace
}  // namespace matriarch::routers
