#include "postgres/formats/archive_command.hpp"

#include <fmt/format.h>

#include "model/shell_word.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/formats/wal_file.hpp"

namespace matriarch::postgres {

std::string fill_placeholders(std::string_view command, const std::map<char, std::string>& values) {
  std::string text;
  for (std::size_t i = 0; i < command.size(); ++i) {
    const bool is_placeholder = command[i] == '%' && i + 1 < command.size();
    const auto found = is_placeholder ? values.find(command[i + 1]) : values.end();
    if (is_placeholder && command[i + 1] == '%') {
      text += '%';
      ++i;
    } else if (found != values.end()) {
      text += found->second;
      ++i;
    } else {
      text += command[i];
    }
  }
  return text;
}

std::string mark_of_successor(int generation) {
  return fmt::format("matriarch.successor.{}", generation);
}

// archive-get ends with 1 if the file is not there. Where the repository fails or hangs, the command itself will too, or
// will drop the file as its configuration says.
std::string until_succeeded(const std::string& command, const model::BackupSettings& backup) {
  constexpr std::size_t kLongest = 900;  // PostgreSQL has 1024 bytes, with the placeholders filled in
  constexpr std::string_view kOpening = "now=$(($(date +%%s) / 10)); ";
  if (backup.stanza.empty() || command.find("pgbackrest") == std::string::npos || command.starts_with(kOpening))
    return command;
  const std::string text = fmt::format(
      "{0}grep -qsx $now {1} || {{ timeout 5 pgbackrest --stanza={2} archive-get {3} /dev/null >/dev/null 2>&1; "
      "case $? in 0) echo another cluster has taken the repository over >&2; exit 1;; 1|124) echo $now >{1};; esac; "
      "}}; {4}",
      kOpening, "pgsql_tmp.matriarch.repository", model::shell_word(backup.stanza), mark_of_successor(backup.generation),
      command);
  return text.size() <= kLongest ? text : command;
}

bool is_ready_file(std::string_view name) {
  constexpr std::string_view kReady = ".ready", kPartial = ".partial";
  if (!name.ends_with(kReady)) return false;
  name.remove_suffix(kReady.size());
  if (name.ends_with(kPartial)) name.remove_suffix(kPartial.size());
  return is_wal_file(name);
}

std::string missing_wal_file(std::string_view output) {
  constexpr std::string_view kBegin = "could not open file \"";
  for (const auto line : lines_of(output)) {
    const auto begin = line.find(kBegin);
    if (begin == std::string_view::npos) continue;
    const auto rest = line.substr(begin + kBegin.size());
    const auto end = rest.find("\": ");
    if (end == std::string_view::npos) continue;
    const auto path = rest.substr(0, end);
    const auto slash = path.rfind('/');
    if (slash == std::string_view::npos || !path.substr(0, slash).ends_with("/pg_wal")) continue;
    if (path.size() - slash - 1 == 24) return std::string(path.substr(slash + 1));
  }
  return {};
}

}  // namespace matriarch::postgres
