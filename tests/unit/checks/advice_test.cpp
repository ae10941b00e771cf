#include "checks/advice.hpp"

#include <gmock/gmock.h>

#include "checks/rows/rows.hpp"

namespace matriarch::checks {
namespace {

Advice for_pg_a(const Step& step) {
  return advice_from(step, "matriarch", "orders", "pg-a");
}

TEST(Advice, HasItsHostAndItsCommandAsFields) {
  const Advice advice = for_pg_a({"on {member}: systemctl start matriarch@{cluster}", "or however it is started"});
  EXPECT_EQ(advice,
            (Advice{"pg-a", "systemctl start matriarch@orders", "or however it is started", Advice::Kind::kCommand}));
  EXPECT_EQ(advice.text(), "on pg-a: systemctl start matriarch@orders        (or however it is started)");
}

TEST(Advice, OfAMemberComesAsOneLine) {
  EXPECT_EQ(
      for_pg_a({"on {member}: SELECT pg_drop_replication_slot('feed')        (only if its consumer is gone)"}),
      (Advice{"pg-a", "SELECT pg_drop_replication_slot('feed')", "only if its consumer is gone", Advice::Kind::kSql}));
}

TEST(Advice, IsNoCommandWhileAPersonMustFillInOrFindOrEdit) {
  for (const char* action :
       {"{matriarch} store add ADDRESS", "{matriarch} what-if site=NAME=down", "{matriarch} clear slot_dropped:SLOT",
        "on {member}: ALTER SUBSCRIPTION NAME SET (synchronous_commit = on)", "{matriarch} edit-config {cluster}",
        "on the router's host, once more: {matriarch} route pgbouncer",
        "start it again, or: {matriarch} member remove"})
    EXPECT_EQ(for_pg_a({action}).kind, Advice::Kind::kProse) << action;
  EXPECT_EQ(for_pg_a({"on the router's host: systemctl status 'matriarch-*'"}).host, "");
}

TEST(Advice, KeepsNamesOneWordOfItsCommand) {
  const Advice advice =
      advice_from({"on {member}: {matriarch} reinit {cluster} {member}"}, "matriarch", "a shop", "it's; ls");
  EXPECT_EQ(advice.host, "it's; ls");
  EXPECT_EQ(advice.action, R"(matriarch reinit 'a shop' 'it'\''s; ls')");
}

TEST(Advice, OnAMemberNamesNoAddress) {
  constexpr std::string_view kProgram = "matriarch -d https://pg-b:8008 -k";
  EXPECT_EQ(advice_from({"on {member}: {matriarch} tls renew"}, kProgram, "orders", "pg-a").action,
            "matriarch tls renew");
  EXPECT_EQ(advice_from({"on app: {matriarch} route haproxy"}, kProgram, "orders", "pg-a").action,
            "matriarch -d https://pg-b:8008 -k route haproxy");
}

TEST(Advice, NoCommandOfTheTableHasAWordLeftInCapitals) {
  for (const Check& check : all_checks()) {
    const Advice advice = for_pg_a(check.next);
    if (advice.kind != Advice::Kind::kCommand) continue;
    EXPECT_THAT(advice.action, testing::Not(testing::ContainsRegex("[A-Z]{2}"))) << check.name;
  }
}

}  // namespace
}  // namespace matriarch::checks
