#include "client/store_members.hpp"

#include <gmock/gmock.h>

#include "unit/ctl/sample.hpp"

namespace matriarch::client {
namespace {

using ctl::object;

constexpr std::string_view kTwoOfThreeSilent = R"({"has_leader":false,"members":[{"name":"a","address":"h1:7400","role":"voter","alive":true},
  {"name":"b","address":"h2:7400","role":"voter","alive":false},{"name":"","address":"h3:7400","role":"voter","alive":false},
  {"name":"d","address":"h4:7400","role":"spare","alive":false}]})";

TEST(StoreMembers, AreCountedAndTheSilentOnesNamed) {
  const auto members = read_store_status(object(kTwoOfThreeSilent));
  EXPECT_TRUE(members.answered);
  EXPECT_EQ(members.voters, 3u);
  EXPECT_EQ(describe(members), "this node cannot reach a quorum of the embedded store: 2 of its 3 voting members are unreachable: b (h2:7400), h3:7400");
  EXPECT_THAT(members.silent_others, testing::ElementsAre("d (h4:7400)"));
  EXPECT_EQ(describe(read_store_status(object(R"({"has_leader":true,"members":[]})"))), "the embedded store has a quorum");
  EXPECT_EQ(describe(read_store_status(object(R"({"obstacle":"nobody answers"})"))), "this node's store has not joined a cluster yet: nobody answers");
  EXPECT_EQ(describe(StoreMembers{.error = "no socket"}), "no socket");
}

TEST(StoreMembers, AStoreThatHasJustJoinedDoesNotCountYet) {
  const auto seen_by = [](const std::string& id) {
    return read_store_status(object(R"({"has_leader":true,"node":{"id":")" + id + R"("},"members":[{"id":"1a","role":"voter","alive":false}]})")).voters;
  };
  EXPECT_EQ(seen_by("1a"), 1u);
  EXPECT_EQ(seen_by("2b"), 0u);
}

TEST(StoreMembers, ALostMajorityIsSaidInOurWords) {
  model::Settings settings;
  settings.store = model::EmbeddedStoreSettings{};
  for (const char* what : {"etcdserver: no leader", "POST /v3/kv/range to 127.0.0.1:7401: timed out", "status code=503, (DCS is not accessible)"}) {
    EXPECT_EQ(said_plainly(settings, what), "this node cannot reach a quorum of the store: see matriarch store status") << what;
  }
  EXPECT_EQ(said_plainly(settings, "connection refused"), "connection refused");
  EXPECT_EQ(said_plainly(settings, "Connection refused", "its disk is full"), "its disk is full");
  settings.store = model::EtcdSettings{};
  EXPECT_EQ(said_plainly(settings, "POST /v3/kv/range at h:2379: timed out"), "h:2379: timed out");
  EXPECT_EQ(said_plainly(settings, "etcdserver: no leader"), "etcdserver: no leader");
}

}  // namespace
}  // namespace matriarch::client
