#include "checks/advice.hpp"

#include <gmock/gmock.h>

#include "checks/rows/rows.hpp"
#include "model/json_text.hpp"

namespace matriarch::checks {
namespace {

Advice for_pg_a(const Step& step) {
  return advice_from(step, "matriarch", "orders", "pg-a");
}

TEST(Advice, HasItsHostAndItsCommandAsFields) {
  const Advice advice = for_pg_a(Step::command("systemctl start {unit}", "or however it is started").on_member());
  EXPECT_EQ(advice, Step::command("systemctl start matriarch@orders", "or however it is started").on("pg-a"));
  EXPECT_EQ(advice.text(), "on pg-a: systemctl start matriarch@orders        (or however it is started)");
}

// What `status` advises for a member that has sent this result of a probe.
Advice advice_for(const std::string& result) {
  Facts facts;
  facts.members.push_back({.name = "pg-a",
                           .live = read_answer(model::read_json_object(R"({"patroni":{},"matriarch":{}})"),
                                               model::read_json_object(R"({"probes":{"x":[)" + result + "]}}"))});
  return for_pg_a(by_probe("x")({facts, dynamic_of(facts), {}}).at(0).next.value().at(0));
}

TEST(Advice, OfAMemberComesAsFields) {
  const Step step = Step::sql("SELECT pg_drop_replication_slot('feed')", "only if its consumer is gone").on_member();
  const model::ProbeResult result{.says = "keeps WAL", .next = step.text(), .step = step};
  EXPECT_EQ(advice_for(model::write_json(model::encode(result))), step.on("pg-a"));
}

TEST(Advice, OfAnEarlierVersionIsProseThatNobodyTakesApart) {
  EXPECT_EQ(advice_for(R"x({"says":"keeps WAL","next":"on {member}: SELECT 1        (or not)"})x"),
            Advice{"on pg-a: SELECT 1        (or not)"});
}

TEST(Advice, KeepsNamesOneWordOfItsCommand) {
  const Advice advice = advice_from(Step::command("{matriarch} reinit {cluster} {member}").on_member(), "matriarch",
                                    "a shop", "it's; ls");
  EXPECT_EQ(advice.host, "it's; ls");
  EXPECT_EQ(advice.action, R"(matriarch reinit 'a shop' 'it'\''s; ls')");
}

TEST(Advice, OnAMemberNamesNoAddress) {
  const Program program("matriarch -d https://pg-b:8008 -k", "matriarch");
  EXPECT_EQ(advice_from(Step::command("{matriarch} tls renew").on_member(), program, "orders", "pg-a").action,
            "matriarch tls renew");
  EXPECT_EQ(advice_from(Step::command("{matriarch} route haproxy").on("app"), program, "orders", "pg-a").action,
            "matriarch -d https://pg-b:8008 -k route haproxy");
}

TEST(Advice, InAPodNamesNoServiceAndNoPackage) {
  Program program("matriarch");
  program.is_in_pod = true;
  for (const Check& check : all_checks()) {
    EXPECT_THAT(advice_from(check.next, program, "orders", "orders-1").text(),
                testing::Not(testing::ContainsRegex("systemctl|install the package|[{][a-z]")))
        << check.name;
  }
}

TEST(Advice, IsNoCommandWhileAPersonMustFillInOrEdit) {
  for (const Check& check : all_checks()) {
    const Advice advice = for_pg_a(check.next);
    if (advice.kind == Advice::Kind::kSql) {
      EXPECT_THAT(advice.action, testing::Not(testing::HasSubstr(" NAME "))) << check.name;
    }
    if (advice.kind != Advice::Kind::kCommand) continue;
    EXPECT_THAT(advice.action, testing::Not(testing::ContainsRegex("[A-Z]{2}|edit-config orders$"))) << check.name;
  }
}

TEST(Advice, NoProseOfTheTableHidesAHostOrACommand) {
  for (const Check& check : all_checks()) {
    if (check.next.kind != Step::Kind::kProse) continue;
    EXPECT_THAT(for_pg_a(check.next).action,
                testing::Not(testing::ContainsRegex("^(on pg-a:|matriarch|systemctl|SELECT|ALTER) ")))
        << check.name;
  }
}

}  // namespace
}  // namespace matriarch::checks
