#include "model/hba_rules.hpp"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <random>

namespace matriarch::model {
namespace {

using enum HbaVerdict::Kind;

HbaVerdict::Kind hba_says(const std::string& lines, const HbaLogin& login) {
  return judge_login(parse_hba({lines}), login).kind;
}

TEST(Hba, TheFirstLineThatMatchesDecides) {
  const std::pair<const char*, HbaVerdict::Kind> files[] = {
      {"host all all all trust", kRefused},
      {"host \"replication\" all all trust", kRefused},
      {"host shop, replication a,\"repl\" 10.0.0.0 255.0.0.0 md5 # why", kAdmitted},
      {"host replication \\\n all all md5", kAdmitted},
      {"host replication all ::/0 trust", kRefused},
      {"local replication all trust", kRefused},
      {"hostssl replication all all md5", kRefused},
      {"host replication all 10.0.0.0/29 reject\nhost replication all all md5", kRefused},
      {"host replication all 10.0.0.0/30 reject\nhost replication all all md5", kAdmitted},
      {"host replication +group all md5", kUnsure},
      {"host replication all db.example md5\nhost replication all all md5", kAdmitted},
      {"include more.conf\nhost replication all all md5", kUnsure},
      {"host replication all all pam", kUnsure}};
  for (const auto& [lines, kind] : files)
    EXPECT_EQ(hba_says(lines, {.user = "repl", .address = "10.0.0.5"}), kind) << lines;
}

TEST(Hba, TheMethodMustFitTheLogin) {
  HbaLogin login{.user = "admin", .database = "postgres", .address = "local", .system_user = "postgres"};
  EXPECT_EQ(hba_says("local all all peer", login), kRefused);
  login.system_user = "admin";
  EXPECT_EQ(hba_says("local all all peer", login), kAdmitted);
  login.has_md5_verifier = true;
  EXPECT_EQ(hba_says("local all all scram-sha-256", login), kRefused);
  login.address = "fd00::1";
  login.may_use_tls = true;
  const std::string lines = "hostssl all all all cert\nhostnossl all all fd00::/8 md5";
  EXPECT_EQ(hba_says(lines, login), kAdmitted);
  login.may_be_plain = false;
  EXPECT_EQ(hba_says(lines, login), kRefused);
}

TEST(Hba, ANetworkHoldsTheAddressesWithItsPrefix) {
  std::mt19937 dice(1);
  const auto dotted = [](std::uint64_t a) {
    return fmt::format("{}.{}.{}.{}", a >> 24, (a >> 16) & 255, (a >> 8) & 255, a & 255);
  };
  for (int round = 0; round < 1000; ++round) {
    const std::uint64_t network = dice(), length = dice() % 33, flipped = dice() % 32;
    const std::string line = fmt::format("host replication all {}/{} trust", dotted(network), length);
    EXPECT_EQ(hba_says(line, {.address = dotted(network ^ (0x80000000U >> flipped))}),
              flipped < length ? kRefused : kAdmitted)
        << line;
    EXPECT_EQ(hba_says(line.substr(0, dice() % line.size()), {.address = dotted(network)}), kRefused);
  }
}

TEST(Hba, AWiderLineShadowsALaterOne) {
  const auto rules = parse_hba(
      {"host all all 10.0.0.0/8 md5", "hostssl shop anna 10.1.0.0/16 reject", "host replication anna 10.1.0.0/16 md5"});
  EXPECT_TRUE(shadows(rules[0], rules[1]));
  EXPECT_FALSE(shadows(rules[1], rules[0]));
  EXPECT_FALSE(shadows(rules[0], rules[2]));
}

}  // namespace
}  // namespace matriarch::model
