#include <gmock/gmock.h>

#include "checks/rows/rows.hpp"

namespace matriarch::checks {
namespace {

std::vector<std::string_view> failing(bool follows, const model::OtherSiteSeen& seen) {
  Facts facts;
  boost::json::object dynamic = boost::json::parse(R"({"matriarch": {"other_site": {"id": "x"}}})").as_object();
  if (follows) dynamic["standby_cluster"] = {{"host", "a1"}, {"port", 5432}};
  facts.cluster.config = {.document = dynamic, .valid = true};
  facts.members.emplace_back().live.inventory.other_site = seen;
  const model::DynamicSettings settings = dynamic_of(facts);
  std::vector<std::string_view> names;
  for (const Check& check : other_site_rows()) {
    if (!check.find({facts, settings, {}}).empty()) names.push_back(check.name);
  }
  return names;
}

TEST(OtherSite, ExactlyOneSiteIsToLead) {
  EXPECT_THAT(failing(false, {.leads = false}), ::testing::IsEmpty());
  EXPECT_THAT(failing(true, {.leads = true, .leader = "a1"}), ::testing::IsEmpty());
  EXPECT_THAT(failing(true, {.leads = true}), ::testing::ElementsAre("site_unready"));
  EXPECT_THAT(failing(false, {.leads = true}), ::testing::ElementsAre("both_sites_lead"));
  EXPECT_THAT(failing(true, {.leads = false}), ::testing::ElementsAre("no_site_leads"));
  EXPECT_THAT(failing(false, {.silence = "timeout", .leads = true}), ::testing::ElementsAre("other_site_silent"));
}

TEST(OtherSite, AStreamThatStallsIsNamed) {
  EXPECT_THAT(failing(false, {.bytes_behind = 9, .seconds_behind = 3}), ::testing::IsEmpty());
  EXPECT_THAT(failing(false, {.bytes_behind = 9, .seconds_behind = 11}), ::testing::ElementsAre("site_unready"));
  EXPECT_THAT(failing(false, {.obstacle = "it is paused"}), ::testing::ElementsAre("site_unready"));
}

}  // namespace
}  // namespace matriarch::checks
