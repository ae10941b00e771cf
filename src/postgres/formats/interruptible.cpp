#include "postgres/formats/interruptible.hpp"

#include <fmt/format.h>

#include "model/shell_word.hpp"
#include "postgres/formats/text.hpp"

namespace matriarch::postgres {
namespace {

std::string opening_of(RecoveryCommand kind) {
  const std::string gate = kind == RecoveryCommand::kRestore ? fmt::format("test ! -e {} && ", kSkipArchiveFile) : "";
  return fmt::format("trap \"exit 1\" USR1; {}(eval ", gate);
}

}  // namespace

std::string interruptible(RecoveryCommand kind, std::string_view command) {
  constexpr std::size_t kLongest = 900;  // PostgreSQL has 1024 bytes, with the placeholders filled in
  if (trim(command).empty() || is_interruptible(kind, command)) return std::string(command);
  // Without "exit" a shell may replace itself by its last command.
  const std::string text = opening_of(kind) + model::quoted_shell_word(trim(command)) + "; exit); exit";
  return text.size() <= kLongest ? text : std::string(command);
}

bool is_interruptible(RecoveryCommand kind, std::string_view command) {
  return command.starts_with(opening_of(kind) + "'");
}

}  // namespace matriarch::postgres
