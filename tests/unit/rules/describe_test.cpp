#include "rules/describe.hpp"

#include <gtest/gtest.h>

#include <fstream>
#include <functional>
#include <set>
#include <sstream>

#include "succession/waivers.hpp"

namespace matriarch::rules {
namespace {

template <typename Visit>
void for_each_row(Visit visit) {
  for (const Table& table : the_house().tables) {
    for (const Rule& rule : table.duties) visit(table, rule);
    for (const Rule& rule : table.verdicts) visit(table, rule);
  }
}

TEST(House, EveryRowHasANameOfItsOwnAndASentence) {
  std::set<std::string_view> names;
  for_each_row([&](const Table& table, const Rule& rule) {
    EXPECT_TRUE(names.insert(rule.name).second) << rule.name << " is in the house twice";
    EXPECT_EQ(rule.name.find_first_not_of("abcdefghijklmnopqrstuvwxyz-"), std::string_view::npos) << rule.name;
    EXPECT_FALSE(rule.explains.empty()) << rule.name;
    EXPECT_TRUE(rule.holds && rule.plan) << table.name << " " << rule.name;
  });
}

// The tables form a tree or at least no circle, and none stands where no row leads.
TEST(House, EveryTableIsReachedAndNoneLeadsBackToItself) {
  std::set<std::string_view> reached{"no-view", "prologue", "situation", "epilogue"};
  for_each_row([&](const Table&, const Rule& rule) {
    if (!rule.next.empty()) reached.insert(the_house().table(rule.next).name);
  });
  EXPECT_EQ(reached.size(), the_house().tables.size());
  const std::function<void(const Table&, std::set<std::string_view>)> walk = [&](const Table& table, std::set<std::string_view> above) {
    ASSERT_TRUE(above.insert(table.name).second) << table.name << " leads back to itself";
    for (const auto* rows : {&table.duties, &table.verdicts}) {
      for (const Rule& rule : *rows) {
        if (!rule.next.empty()) walk(the_house().table(rule.next), above);
      }
    }
  };
  walk(the_house().table("situation"), {});
}

TEST(House, ARowCanBeTakenOutAndSwapped) {
  const auto has = [](const House& house, std::string_view name) {
    return as_text(house).find("    " + std::string(name) + " ") != std::string::npos;
  };
  EXPECT_TRUE(has(the_house(), "view-not-fresh"));
  EXPECT_FALSE(has(without(the_house(), "view-not-fresh"), "view-not-fresh"));
}

TEST(House, MarkdownHasEveryRowUnderItsTable) {
  const std::string text = as_markdown(the_house());
  for_each_row([&](const Table& table, const Rule& rule) {
    const auto begin = text.find(fmt::format("\n## {}\n", table.name));
    ASSERT_NE(begin, std::string::npos) << table.name;
    const auto row = text.find(fmt::format("\n| `{}` | {}", rule.name, rule.explains), begin);
    EXPECT_LT(row, text.find("\n## ", begin + 1)) << rule.name;
  });
}

TEST(Waivers, TheManualHasTheirTable) {
  std::string table = "| --- | --- | --- |\n";
  for (const succession::Waiver& waiver : succession::kWaivers) {
    std::vector<std::string> times(static_cast<std::size_t>(waiver.ttls), "`ttl`");
    if (waiver.milliseconds > 0) times.insert(times.begin(), fmt::format("{:g} s", waiver.milliseconds / 1000.0));
    table += fmt::format("| {} | {} | {} |\n", waiver.awaited, fmt::join(times, " + "), waiver.may_be_lost);
  }
  std::stringstream page;
  page << std::ifstream(std::string(MATRIARCH_SOURCE_DIR) + "/docs/reference/faults.md").rdbuf();
  EXPECT_NE(page.view().find(table + "\n"), std::string::npos) << "docs/reference/faults.md must have:\n" << table;
}

}  // namespace
}  // namespace matriarch::rules
