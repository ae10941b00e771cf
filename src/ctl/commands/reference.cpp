// commands: the table of commands, as the manual, the man page and the shells' completion have it.
#include <fmt/format.h>

#include <boost/algorithm/string.hpp>

#include "ctl/asking/arguments.hpp"
#include "ctl/commands/commands.hpp"

namespace matriarch::ctl {
namespace {

struct Described {
  const Command* row;
  HelpRequested help;
};

Words words_in(std::string_view text, const char* between) {
  Words words;
  boost::split(words, text, boost::is_any_of(between));
  std::erase(words, "");
  return words;
}

// A command declares its options before it does anything, so its help has them.
Described describe_row(Context& context, const Command& row) {
  try {
    run_command(context, words_in(fmt::format("{} --help", row.name), " "));
  } catch (const HelpRequested& help) {
    return {&row, help};
  }
  throw Failure{fmt::format("{} has no help", row.name)};
}

std::vector<Described> describe_rows(Context& context) {
  std::vector<Described> all;
  for (const Command& row : all_commands()) {
    if (row.run != nullptr) all.push_back(describe_row(context, row));
  }
  return all;
}

bool is_common_option(const std::string& option) {
  return option == "--json" || option == "--dry-run" || option == "--help";
}

std::string line_of_use(const Described& command) {
  return boost::trim_copy(fmt::format("{} {}", command.row->name, command.help.positionals));
}

std::string reference_in_markdown(const std::vector<Described>& all) {
  std::string text =
      "# Commands\n\nPrinted by `matriarch commands`. Every command has `--json`, and those that change something have "
      "`--dry-run`: see [the command line](ctl.md).\n";
  for (const auto& command : all) {
    text +=
        fmt::format("\n## {}\n\n```\nmatriarch {}\n```\n\n{}. It {}. With `--json`: {}.\n", command.row->name,
                    line_of_use(command), command.row->summary,
                    command.row->effect == Effect::kChanges ? "has `--dry-run`" : "only looks", command.row->result);
    std::string rows;
    for (const auto& [option, words] : command.help.options) {
      if (!is_common_option(option)) rows += fmt::format("- `{}`: {}\n", option, words);
    }
    if (!rows.empty()) text += "\n" + rows;
  }
  return text;
}

std::string in_roff(std::string text) {
  boost::replace_all(text, "\\", "\\e");
  boost::replace_all(text, "-", "\\-");
  return "\\&" + text;
}

std::string reference_in_roff(const std::vector<Described>& all) {
  std::string text;
  std::string_view group;
  for (const auto& command : all) {
    if (std::exchange(group, command.row->group) != command.row->group) text += fmt::format(".SS {}\n", group);
    text += fmt::format(".TP\n\\fB{}\\fR\n{}.\n.RS\n", in_roff(line_of_use(command)),
                        in_roff(std::string(command.row->summary)));
    for (const auto& [option, words] : command.help.options) {
      if (option == "--dry-run" || !is_common_option(option))
        text += fmt::format(".TP\n\\fB{}\\fR\n{}\n", in_roff(option), in_roff(words));
    }
    text += ".RE\n";
  }
  return text;
}

// "-f" and "--format" of "-f, --format TEXT".
Words names_of_options(const HelpRequested& help) {
  Words names;
  for (const auto& option : help.options)
    std::ranges::copy_if(words_in(option.first, ", "), std::back_inserter(names),
                         [](const std::string& word) { return word.starts_with('-'); });
  return names;
}

boost::json::array reference_in_json(const std::vector<Described>& all) {
  boost::json::array rows;
  for (const auto& [row, help] : all) {
    rows.push_back({{"name", row->name},
                    {"summary", row->summary},
                    {"arguments", help.positionals},
                    {"options", boost::json::value_from(names_of_options(help))},
                    {"changes", row->effect == Effect::kChanges},
                    {"result", row->result}});
  }
  return rows;
}

// What may follow these words: commands, or options and the fixed words of the usage line.
Words completions(Context& context, const Words& typed) {
  const Command* row = find_row(typed);
  Words words;
  if (row != nullptr && row->run != nullptr) {
    const HelpRequested help = describe_row(context, *row).help;
    std::ranges::copy_if(words_in(help.positionals, " |[]{}."), std::back_inserter(words), [](const std::string& word) {
      return !word.starts_with('-') && boost::all(word, boost::is_lower() || boost::is_any_of("-"));
    });
    std::ranges::copy(names_of_options(help), std::back_inserter(words));
    return words;
  }
  for (const Command& one : all_commands()) {
    if (typed.empty() ? one.family().empty() : row != nullptr && one.family() == row->name)
      words.push_back(words_in(one.name, " ").back());
  }
  return words;
}

}  // namespace

int run_commands(Context& context, Words words) {
  bool as_man_page = false;
  std::optional<std::string> typed;
  Arguments arguments(context);
  arguments.flag("--man", as_man_page, "As a part of the man page, not as Markdown")
      .option("--complete", typed, "For shells: only the words that may follow these", "WORDS")
      .parse(std::move(words));
  const bool as_json = context.answers_in_json();
  if (static_cast<int>(as_json) + static_cast<int>(as_man_page) + static_cast<int>(typed.has_value()) > 1)
    arguments.fail("--json, --man and --complete exclude each other");
  if (typed)
    context.result() << fmt::format("{}\n", fmt::join(completions(context, words_in(*typed, " ")), "\n"));
  else if (as_json)
    context.print_json(reference_in_json(describe_rows(context)));
  else
    context.result() << (as_man_page ? reference_in_roff : reference_in_markdown)(describe_rows(context));
  return 0;
}

}  // namespace matriarch::ctl
