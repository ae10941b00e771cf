// One entry of the command list (commands/table.cpp). The command's --json and --dry-run options, its help, its shell
// completion and its section of the manual are generated from this entry.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace matriarch::ctl {

class Context;
using Words = std::vector<std::string>;

// A command that changes something has --dry-run.
enum class Effect { kLooks, kChanges };
// When the configuration is loaded. kItself: the command needs none, or loads it once it knows which file to use.
enum class Loads { kFirst, kItself };

struct Command {
  std::string_view name;   // "status", "backup now"
  std::string_view group;  // its heading in the help
  Effect effect;
  std::string_view result;  // what --json prints
  std::string_view summary;
  // Declares its options to an `Arguments` before it does anything else. Null for a family of subcommands, whose
  // entries follow.
  int (*run)(Context& context, Words words);
  Loads configuration = Loads::kFirst;

  // "backup" for "backup now"; empty for a command of one word.
  std::string_view family() const {
    const std::size_t blank = name.find(' ');
    return name.substr(0, blank == std::string_view::npos ? 0 : blank);
  }
};

// One line for each command that is easily mistaken for this one. Empty if there is none.
std::string commands_confused_with(std::string_view name);

}  // namespace matriarch::ctl
