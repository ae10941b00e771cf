// What is made from the table of commands. tests/site/test_every_command.py runs each on a cluster.
#include <fstream>
#include <iomanip>
#include <sstream>

#include "ctl/commands/commands.hpp"
#include "ctl/commands/examples.hpp"
#include "ctl/showing/monitoring_files.hpp"
#include "model/json_text.hpp"
#include "unit/ctl/desk.hpp"
#include "unit/document.hpp"

namespace matriarch::ctl {
namespace {

boost::json::value printed_by(const Desk& desk) {
  return model::read_json(desk.out).value_or(nullptr);
}

// The program's arguments in a line of shell: quoted text is one word, and a redirection or `&&` ends them.
Words arguments_in_shell(std::string_view line) {
  std::istringstream stream{std::string(line)};
  Words words;
  for (std::string word; stream >> std::quoted(word, '\'') && word != ">" && word != "&&";) words.push_back(word);
  return words;
}

TEST(CommandTable, TheManualAndTheManPageArePrintedFromIt) {
  Desk desk;
  desk.program = "matriarch";
  EXPECT_EQ(desk.run({"commands"}), 0) << desk.err;
  EXPECT_EQ(desk.out, document::text_of(document::kProject / "docs/reference/commands.md")) << "matriarch commands";
  EXPECT_EQ(desk.run({"commands", "--man"}), 0);
  EXPECT_EQ(desk.out, document::text_of(document::kProject / "packaging/man/commands.roff")) << "with --man";
}

TEST(CommandTable, EveryHelpEndsWithOneOrTwoExamples) {
  Desk desk;
  for (const Command& command : all_commands()) {
    const auto count = std::ranges::count(all_examples(), command.name, &Example::command);
    EXPECT_TRUE(count == 1 || count == 2) << command.name << " has " << count;
    Words words = arguments_in_shell(command.name);
    words.emplace_back("--help");
    EXPECT_EQ(desk.run(words), 0) << command.name << ": " << desk.err;
    EXPECT_THAT(desk.out, ::testing::EndsWith(examples_in_help(command.name, desk.program)));
  }
  EXPECT_EQ(desk.run({"topology", "--help"}), 0);
  EXPECT_THAT(desk.out, ::testing::ContainsRegex("\nExamples:\n  # [^\n]+\n  patronictl topology\n$"));
}

TEST(CommandTable, ExamplesUseTheirCommandAndItsOptions) {
  Desk desk;
  ASSERT_EQ(desk.run({"commands", "--json"}), 0) << desk.err;
  const boost::json::value reference = printed_by(desk);
  std::map<std::string, Words> declared;
  for (const auto& row : reference.as_array())
    declared[std::string(row.at("name").as_string())] = boost::json::value_to<Words>(row.at("options"));
  for (const Example& example : all_examples()) {
    const Words words = arguments_in_shell(example.line);
    const Command* command = find_row(words);
    ASSERT_TRUE(command != nullptr && command->run != nullptr) << example.line;
    EXPECT_TRUE(example.command == command->name || example.command == command->family()) << example.line;
    for (const std::string& word : words) {
      if (!word.starts_with('-')) continue;
      EXPECT_THAT(declared.at(std::string(command->name)), ::testing::Contains(word)) << example.line;
    }
  }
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
