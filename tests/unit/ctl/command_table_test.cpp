// What is made from the table of commands. tests/site/test_every_command.py runs each on a cluster.
#include <fstream>

#include "ctl/commands/commands.hpp"
#include "ctl/showing/monitoring_files.hpp"
#include "model/json_text.hpp"
#include "unit/ctl/desk.hpp"
#include "unit/document.hpp"

namespace matriarch::ctl {
namespace {

boost::json::value printed_by(const Desk& desk) {
  return model::read_json(desk.out).value_or(nullptr);
}

TEST(CommandTable, TheManualAndTheManPageArePrintedFromIt) {
  Desk desk;
  desk.program = "matriarch";
  EXPECT_EQ(desk.run({"commands"}), 0) << desk.err;
  EXPECT_EQ(desk.out, document::text_of(document::kProject / "docs/reference/commands.md")) << "matriarch commands";
  EXPECT_EQ(desk.run({"commands", "--man"}), 0);
  EXPECT_EQ(desk.out, document::text_of(document::kProject / "packaging/man/commands.roff")) << "with --man";
}

TEST(CommandTable, TheAlertsOfTheChartAreThoseOfGenerate) {
  const auto file = document::kProject / "packaging/kubernetes/chart/alerts.yml";
  const std::string rules =
      alert_rules({.scope = "RELEASE", .members = {{.name = "RELEASE-0"}, {.name = "RELEASE-1"}}, .left_out = {}});
  if (std::getenv("MATRIARCH_WRITE_DOCUMENT") != nullptr) std::ofstream(file) << rules;
  EXPECT_EQ(rules, document::text_of(file)) << "MATRIARCH_WRITE_DOCUMENT=1 writes it";
}

TEST(CommandTable, EveryFailureIsADocument) {
  Desk desk;
  desk.program = "matriarch";
  for (const Command& command : all_commands()) {
    Words words{std::string(command.name.substr(command.name.find(' ') + 1)), "--json", "--no-such-option"};
    if (!command.family().empty()) words.emplace(words.begin(), command.family());
    EXPECT_EQ(desk.run(words), 2) << command.name;
    EXPECT_EQ(printed_by(desk).at("schema"), "matriarch.error/1") << command.name;
  }
  EXPECT_EQ(desk.run({"-c", "/nonexistent", "list", "--json"}), 1);
  EXPECT_EQ(printed_by(desk).at("ok"), false);
  EXPECT_EQ(desk.run({"-c", "/nonexistent", "list"}), 1);
  EXPECT_EQ(desk.out, "");
}

TEST(CommandTable, ShellsAreToldWhatMayFollow) {
  Desk desk;
  const auto after = [&](const char* typed) {
    EXPECT_EQ(desk.run({"commands", "--complete", typed}), 0) << desk.err;
    return document::matches_in(desk.out, R"((\S+))");
  };
  using ::testing::IsSupersetOf;
  EXPECT_THAT(after(""), IsSupersetOf({"status", "backup"}));
  EXPECT_THAT(after("backup"), ::testing::UnorderedElementsAre("setup", "now", "list", "verify", "expire", "due"));
  EXPECT_THAT(after("backup now --type full"), IsSupersetOf({"--member", "--dry-run", "--json"}));
  EXPECT_THAT(after("flush"), IsSupersetOf({"restart", "switchover", "-r", "--role"}));
}

}  // namespace
}  // namespace matriarch::ctl
