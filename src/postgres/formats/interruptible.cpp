#include "postgres/formats/interruptible.hpp"

#include <fmt/format.h>

#include "postgres/formats/text.hpp"

namespace matriarch::postgres {
namespace {

std::string opening_of(RecoveryCommand kind) {
  const std::string gate = kind == RecoveryCommand::kRestore ? fmt::format("test ! -e {} && ", kSkipArchiveFile) : "";
  return fmt::format("trap \"exit 1\" USR1; {}(eval '", gate);
}

}  // namespace

std::string interruptible(RecoveryCommand kind, std::string_view command) {
  constexpr std::size_t kLongest = 900;  // PostgreSQL has 1024 bytes, with the placeholders filled in
  if (trim(command).empty() || is_interruptible(kind, command)) return std::string(command);
  std::string text = opening_of(kind);
  for (const char c : trim(command)) text += c == '\'' ? std::string("'\\''") : std::string(1, c);
  // Without "exit" a shell may replace itself by its last command.
  text += "'; exit); exit";
  return text.size() <= kLongest ? text : std::string(command);
}

bool is_interruptible(RecoveryCommand kind, std::string_view command) {
  return command.starts_with(opening_of(kind));
}

}  // namespace matriarch::postgres
