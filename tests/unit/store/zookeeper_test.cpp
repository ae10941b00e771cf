// ZooKeeper's messages, byte for byte.
#include <gmock/gmock.h>
#include <rapidcheck.h>

#include "store/zookeeper/exhibitor.hpp"
#include "store/zookeeper/wire.hpp"

namespace matriarch::store::zookeeper {
namespace {

using ports::StoreFailure;
using testing::ElementsAre;
using testing::HasSubstr;

// "00 1f" -> two bytes.
std::string bytes(std::string_view hex) {
  std::string result;
  std::string digits;
  for (const char c : hex) {
    if (c != ' ') digits += c;
  }
  for (std::size_t i = 0; i + 1 < digits.size(); i += 2)
    result += static_cast<char>(std::stoi(digits.substr(i, 2), nullptr, 16));
  return result;
}

// Of a node that session 0x100000000000a owns, at version 3.
const std::string kStat = bytes(
    "0000000100000005 0000000100000007 0000018000000000 0000018000000001"
    "00000003 00000000 00000000 000100000000000a 00000003 00000000 0000000100000005");

TEST(ZooKeeperWire, TheGreetingAsksForASession) {
  EXPECT_EQ(greeting({.timeout_ms = 30'000}),
            bytes("00000000 0000000000000000 00007530 0000000000000000 00000010") + std::string(16, '\0') + '\0');
  const std::string password = "0123456789abcdef";
  const auto theirs = greeting_in(bytes("00000000 00007530 000100000000000a 00000010") + password + '\0');
  ASSERT_TRUE(theirs);
  EXPECT_EQ(theirs->timeout_ms, 30'000);
  EXPECT_EQ(theirs->session, 0x100000000000a);
  EXPECT_EQ(theirs->password, password);
  EXPECT_FALSE(greeting_in("HTTP/1.1 400"));
}

TEST(ZooKeeperWire, ARequestIsItsRecord) {
  EXPECT_EQ(get_data("/a", true).record, bytes("00000002 2f61 01"));
  EXPECT_EQ(get_data("/a").operation, 4);
  EXPECT_EQ(exists("/a", false).record, bytes("00000002 2f61 00"));
  EXPECT_EQ(log_in("digest", "u:p").record, bytes("00000000 00000006 646967657374 00000003 753a70"));
  EXPECT_EQ(close_session().operation, -11);
}

TEST(ZooKeeperWire, AMultiIsARowOfOperationsWithAnEnd) {
  const auto request = Multi().check("/a", 2).remove("/a").request();
  EXPECT_EQ(request.operation, 14);
  EXPECT_EQ(request.record, bytes("0000000d 00 ffffffff 00000002 2f61 00000002"
                                  "00000002 00 ffffffff 00000002 2f61 ffffffff"
                                  "ffffffff 01 ffffffff"));
  const auto made = Multi().create("/a", "x", {AccessRule{}}, Lifetime::kSession).request();
  EXPECT_EQ(made.record, bytes("00000001 00 ffffffff 00000002 2f61 00000001 78"
                               "00000001 0000001f 00000005 776f726c64 00000006 616e796f6e65 00000001"
                               "ffffffff 01 ffffffff"));
}

TEST(ZooKeeperWire, AnAnswerHasANumberAndAMoment) {
  const auto frame = frame_in(bytes("00000007 0000000100000009 ffffff9b") + "rest");
  ASSERT_TRUE(frame);
  EXPECT_EQ(frame->number, 7);
  EXPECT_EQ(frame->answer.zxid, 0x100000009);
  EXPECT_EQ(frame->answer.code, Code::kNoNode);
  EXPECT_EQ(frame->answer.record, "rest");
  EXPECT_FALSE(frame_in("short"));
}

TEST(ZooKeeperWire, ANodeIsReadWithItsOwner) {
  const auto node = node_in(bytes("00000003") + "pg1" + kStat);
  ASSERT_TRUE(node);
  EXPECT_EQ(*node,
            (Node{.value = "pg1",
                  .stat = {.created = 0x100000005, .modified = 0x100000007, .version = 3, .owner = 0x100000000000a}}));
  EXPECT_EQ(node_in(bytes("ffffffff") + kStat)->value, "");  // no value at all
  EXPECT_FALSE(node_in(bytes("7fffffff") + "pg1"));
  EXPECT_THAT(*children_in(bytes("00000002 00000001 61 00000001 62")), ElementsAre("a", "b"));
  EXPECT_FALSE(children_in(bytes("7fffffff 00000001 61")));
  EXPECT_EQ(event_in(bytes("00000003 00000003 00000002 2f61")), "/a");
  EXPECT_EQ(event_in(bytes("ffffffff 00000003 00000000")), "");  // of the session
}

TEST(ZooKeeperWire, AnOutcomeHasTheNodeAsItWasLeft) {
  const auto outcome = outcome_in(bytes("00000001 00 00000000 00000002 2f61 00000005 00 00000000") + kStat +
                                  bytes("ffffffff 01 ffffffff"));
  ASSERT_TRUE(outcome);
  EXPECT_EQ(outcome->code, Code::kDone);
  EXPECT_EQ(outcome->created, "/a");
  ASSERT_TRUE(outcome->stat);
  EXPECT_EQ(outcome->stat->modified, 0x100000007);
  EXPECT_FALSE(outcome_in(bytes("00000001 00 00000000 00000002 2f61")));  // it has no end
}

TEST(ZooKeeperWire, AnOutcomeSaysWhichOperationFailed) {
  const auto outcome =
      outcome_in(bytes("ffffffff 00 00000000 00000000"
                       "ffffffff 00 ffffff99 ffffff99"
                       "ffffffff 00 fffffffe fffffffe"
                       "ffffffff 01 ffffffff"));
  ASSERT_TRUE(outcome);
  EXPECT_EQ(outcome->code, Code::kBadVersion);
  EXPECT_EQ(outcome->failed, 1u);
}

TEST(ZooKeeperWire, NumbersOfNodesHaveTenDigits) {
  EXPECT_EQ(number_of("/service/demo/turn-0000000041"), 41);
  EXPECT_EQ(numbered("/service/demo/turn-", 42), "/service/demo/turn-0000000042");
  EXPECT_EQ(number_of("/service/demo/turn-"), std::nullopt);
  EXPECT_EQ(number_of("/99999999999999999999"), std::nullopt);
}

TEST(ZooKeeperExhibitor, TellsWhereTheServersAre) {
  const auto servers = servers_in(R"({"servers":["b","a"],"port":2181})");
  ASSERT_TRUE(servers);
  ASSERT_EQ(servers->size(), 2u);
  EXPECT_EQ(net::to_string(servers->front()), "a:2181");
  for (const char* answer :
       {"", "[]", "{}", R"({"servers":[],"port":1})", R"({"servers":["a"],"port":0})", R"({"servers":[1],"port":1})"})
    EXPECT_FALSE(servers_in(answer)) << answer;
}

TEST(ZooKeeperWire, ErrorsSayWhatTheyMean) {
  EXPECT_EQ(error_of(Code::kSessionExpired, "x").failure, StoreFailure::kLost);
  EXPECT_EQ(error_of(Code::kBadVersion, "x").failure, StoreFailure::kConflict);
  EXPECT_EQ(error_of(Code::kNoAuth, "writing /a").failure, StoreFailure::kRejected);
  EXPECT_THAT(error_of(Code::kNoAuth, "writing /a").what, HasSubstr("writing /a: "));
  EXPECT_THAT(error_of(static_cast<Code>(-8), "x").what, HasSubstr("-8"));
}

TEST(ZooKeeperSasl, ATokenIsReadWholeOrNotAtAll) {
  EXPECT_EQ(sasl_step("").record, bytes("00000000"));
  EXPECT_EQ(sasl_token_in(bytes("ffffffff")), "");
  EXPECT_TRUE(rc::check([](const std::string& token) {
    const std::string record = sasl_step(token).record;
    RC_ASSERT(sasl_token_in(record).value() == token);
    RC_ASSERT(!sasl_token_in(record.substr(0, record.size() - 1)));
  }));
}

}  // namespace
}  // namespace matriarch::store::zookeeper
