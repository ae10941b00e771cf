// The example command lines in each command's help, in the manual and in the man page.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace matriarch::ctl {

struct Example {
  std::string_view command;  // the name of its entry in commands/table.cpp
  std::string_view purpose;
  std::string_view line;  // as typed in a shell, without the program's name
};

std::span<const Example> all_examples();

// A command's examples as shell text: each has its purpose as a comment above it, and a blank line separates them.
std::string examples_as_shell(std::string_view command, std::string_view program, std::string_view indent = {});
// The "Examples:" section that ends a command's help.
std::string examples_in_help(std::string_view command, std::string_view program);

}  // namespace matriarch::ctl
