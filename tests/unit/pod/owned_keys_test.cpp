#include "pod/owned_keys.hpp"

#include <gtest/gtest.h>

#include "model/json_merge.hpp"

namespace matriarch::pod {
namespace {

boost::json::object document(const char* text) {
  return boost::json::parse(text).as_object();
}

boost::json::object without_record(boost::json::object configuration) {
  model::merge_patch(configuration, document(R"({"matriarch": {"values": null}})"));
  if (configuration["matriarch"] == boost::json::object()) configuration.erase("matriarch");
  return configuration;
}

boost::json::object living() {
  return document(R"({"ttl": 12, "postgresql": {"parameters": {"work_mem": "7MB", "jit": "off"}}})");
}

TEST(OwnedKeys, NoValuesChangeNothing) {
  EXPECT_EQ(with_values(living(), {}), living());
}

TEST(OwnedKeys, AKeyThatIsGivenUpGetsBackWhatItHad) {
  auto now = with_values(
      living(), document(R"({"postgresql": {"parameters": {"work_mem": "8MB", "auto_explain.log_format": "json"}}})"));
  now = with_values(
      now, document(R"({"postgresql": {"parameters": {"work_mem": "9MB"}}, "slots": {"feed": {"type": "physical"}}})"));
  EXPECT_EQ(without_record(now),
            document(R"({"ttl": 12, "postgresql": {"parameters": {"work_mem": "9MB", "jit": "off"}},
                                              "slots": {"feed": {"type": "physical"}}})"));
  EXPECT_EQ(without_record(with_values(now, {})), living());
}

TEST(OwnedKeys, OnlyAnOwnedKeyIsPutBack) {
  const auto wanted = document(R"({"ttl": 20})");
  auto edited = with_values(living(), wanted);
  EXPECT_EQ(with_values(edited, wanted), edited);
  model::merge_patch(edited, document(R"({"ttl": 30, "loop_wait": 2})"));
  EXPECT_EQ(patch_between(edited, with_values(edited, wanted)), wanted);
}

TEST(OwnedKeys, ARestartIsForWhatTheValuesSetOrHaveJustGivenUp) {
  const auto set = with_values(living(), document(R"({"postgresql": {"parameters": {"Max_Connections": 200}}})"));
  EXPECT_TRUE(is_parameter_of_values(set, "max_connections"));
  EXPECT_TRUE(is_parameter_of_values(with_values(with_values(set, {}), {}), "max_connections"));
  EXPECT_FALSE(is_parameter_of_values(set, "work_mem"));
}

TEST(OwnedKeys, ThePatchLeadsToTheWantedConfiguration) {
  auto now = with_values(
      living(), document(R"({"slots": {"feed": {"type": "physical"}}, "postgresql": {"pg_hba": ["a", "b"]}})"));
  const auto wanted = with_values(now, document(R"({"postgresql": {"pg_hba": ["b"]}})"));
  model::merge_patch(now, patch_between(now, wanted));
  EXPECT_EQ(now, wanted);
}

}  // namespace
}  // namespace matriarch::pod
