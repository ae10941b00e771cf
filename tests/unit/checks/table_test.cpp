#include <gtest/gtest.h>

#include <fstream>
#include <set>
#include <sstream>

#include "checks/describe.hpp"
#include "checks/judgement.hpp"

namespace matriarch::checks {
namespace {

TEST(Checks, EachHasItsOwnNameAndANextStep) {
  std::set<std::string_view> names;
  for (const Check& check : all_checks()) {
    EXPECT_TRUE(names.insert(check.name).second) << check.name;
    EXPECT_FALSE(check.looks_at.empty() || check.says.empty() || check.next.action.empty()) << check.name;
  }
}

TEST(Checks, NoneIsOkWhileNobodyAnswers) {
  const Facts facts{.store_kind = "embedded", .store_error = "timed out"};
  for (const auto& [check, state] : judge(facts, "matriarch", Depth::kDoctor).results)
    EXPECT_NE(state, Verdict::kOk) << check->name;
}

TEST(Checks, TheManualsPageIsPrintedFromTheTable) {
  std::stringstream page;
  page << std::ifstream(MATRIARCH_PROJECT_DIR "/docs/checks.md").rdbuf();
  EXPECT_TRUE(page.str() == checks_as_markdown()) << "run: matriarch checks > docs/checks.md";
}

}  // namespace
}  // namespace matriarch::checks
