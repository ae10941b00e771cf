// Consul's messages, and what its catalogue is told.
#include <gmock/gmock.h>

#include "store/consul/service.hpp"
#include "store/consul/sessions.hpp"
#include "store/consul/wire.hpp"

namespace matriarch::store::consul {
namespace {

using namespace std::chrono_literals;
using ports::StoreFailure;

constexpr const char* kId = "2f501d62-358e-3993-35c7-577aa199fc08";

TEST(ConsulSessions, HaveNumbersThatEveryProcessComesTo) {
  EXPECT_EQ(number_of_session(""), 0);
  EXPECT_EQ(number_of_session(kId), 0x2f501d62358e3993 >> 1);
  EXPECT_GT(number_of_session("ffffffff-ffff-ffff-ffff-ffffffffffff"), 0);
  EXPECT_NE(number_of_session("00000000-0000-0000-0000-000000000000"), 0);
  EXPECT_NE(number_of_session("no uuid at all"), 0);

  Sessions sessions;
  const auto session = sessions.remember(kId);
  EXPECT_EQ(session.value, number_of_session(kId));
  EXPECT_EQ(sessions.uuid_of(session), kId);
  sessions.forget(session);
  EXPECT_EQ(sessions.uuid_of(session), "00000000-0000-0000-0000-000000000000");
}

TEST(ConsulWire, AKeyIsReadWithItsSession) {
  const auto listed = keys_in(R"([{"LockIndex":1,"Key":"service/demo/leader","Flags":0,"Value":"cGcx","Session":")" +
                              std::string(kId) + R"(","CreateIndex":10,"ModifyIndex":12},)" +
                              R"({"Key":"service/demo/initialize","Value":null,"ModifyIndex":13}, 7])");
  ASSERT_TRUE(listed);
  const auto& keys = *listed;
  ASSERT_EQ(keys.size(), 2u);
  EXPECT_EQ(keys[0], (KeyValue{.key = "service/demo/leader",
                               .value = "pg1",
                               .create_revision = 10,
                               .mod_revision = 12,
                               .lease = number_of_session(kId)}));
  EXPECT_EQ(keys[1].value, "");
  EXPECT_FALSE(keys_in(""));
  EXPECT_FALSE(keys_in("{}"));
  EXPECT_TRUE(keys_in("[]"));
}

TEST(ConsulWire, ATransactionSaysHowItLeftEachKey) {
  const auto done = committed(R"({"Results":[{"KV":{"Key":"a","ModifyIndex":3}},{"KV":{"Key":"b","ModifyIndex":5}},)"
                              R"({"KV":{"Key":"a","ModifyIndex":5}}],"Errors":null})");
  ASSERT_TRUE(done);
  EXPECT_EQ(done->error, "");
  ASSERT_NE(done->find("a"), nullptr);
  EXPECT_EQ(done->find("a")->mod_revision, 5);
  EXPECT_EQ(done->find("c"), nullptr);
}

TEST(ConsulWire, ARefusedTransactionSaysWhatItMeans) {
  const auto refused = [](const std::string& what) {
    return committed(R"({"Results":null,"Errors":[{"OpIndex":0,"What":")" + what + R"("}]})");
  };
  EXPECT_EQ(refused("key exists")->error, "key exists");
  EXPECT_EQ(refused("invalid session x").error().failure, StoreFailure::kLost);
  EXPECT_EQ(refused("Permission denied").error().failure, StoreFailure::kRejected);
  EXPECT_EQ(committed("<html>").error().failure, StoreFailure::kUnknown);
}

TEST(ConsulWire, ErrorsSayWhetherSomethingWasDone) {
  EXPECT_EQ(error_of(500, "No cluster leader").failure, StoreFailure::kUnreachable);
  EXPECT_EQ(error_of(500, "rpc error making call: EOF").failure, StoreFailure::kUnknown);
  EXPECT_EQ(error_of(500, "invalid session \"x\"").failure, StoreFailure::kLost);
  EXPECT_EQ(error_of(403, "Permission denied").failure, StoreFailure::kRejected);
  EXPECT_EQ(error_of(400, "").what, "Consul answered with status 400");
}

TEST(ConsulWire, TheShortestSessionIsToldByARefusal) {
  const auto shortest = [](const std::string& text) {
    return shortest_session_in("Invalid Session TTL '5000000000', must be between [" + text + "=24h0m0s]");
  };
  EXPECT_EQ(shortest("10s"), 10s);
  EXPECT_EQ(shortest("1m30s"), 90s);
  for (const char* nonsense : {"-5s", "nans", "1e300h"}) EXPECT_EQ(shortest(nonsense), std::nullopt);
  EXPECT_EQ(shortest("500ms"), 500ms);
  EXPECT_EQ(shortest("soon"), std::nullopt);
  EXPECT_EQ(shortest_session_in("Permission denied"), std::nullopt);
}

model::Member a_member(std::string role) {
  model::Member member;
  member.state = "running";
  member.role = std::move(role);
  member.conn_url = "postgres://10.0.0.1:5433/postgres";
  member.api_url = "http://10.0.0.1:8008/patroni";
  return member;
}

TEST(ConsulService, IsWhatPatroniRegisters) {
  const ServiceSettings settings{.is_wanted = true, .scope = "My_Demo", .member = "pg1", .tags = {"b", "a"}};
  const auto registration = registration_of(a_member("primary"), settings);
  EXPECT_EQ(boost::json::serialize(registration),
            R"({"name":"my-demo","enabletagoverride":true,"id":"My_Demo/pg1","address":"10.0.0.1","port":5433,)"
            R"("tags":["a","b","primary","master"],"checks":[{"http":"http://10.0.0.1:8008/primary","interval":"5s",)"
            R"("DeregisterCriticalServiceAfter":"150000ms"}]})");
  const auto standby = registration_of(a_member("standby_leader"), settings);
  EXPECT_EQ(standby.at("tags").as_array().back(), "standby-leader");
  auto starting = a_member("replica");
  starting.state = "starting";
  EXPECT_TRUE(registration_of(starting, settings).empty());
  EXPECT_TRUE(registration_of(a_member("demoted"), settings).empty());
}

TEST(ConsulService, HasANameThatDnsAllows) {
  EXPECT_EQ(service_name("My Cluster.1"), "my-cluster-1");
  EXPECT_EQ(service_name("b\xc3\xa4r"), "bu0228r");
  EXPECT_EQ(service_name(std::string(300, 'x')).size(), 230u);
}

}  // namespace
}  // namespace matriarch::store::consul
