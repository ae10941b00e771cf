#include "model/log_redaction.hpp"

#include <fmt/format.h>

#include <regex>

#include "model/known_log_messages.hpp"
#include "model/log_messages.hpp"
#include "model/text.hpp"

namespace matriarch::model {
namespace {

constexpr std::string_view kLeftOut = "[left out]";
constexpr std::size_t kLongestPrefix = 200;  // also bounds the recursion of std::regex
constexpr std::string_view kTime =
    R"(\d{4}-\d\d-\d\d[ T]\d\d:\d\d:\d\d([.,]\d{1,6})?( [A-Z]{3,4}\b| ?[+-]\d\d(:?\d\d)?)?)";

// log_line_prefix can contain any text of a client. The prefix can also be a piece of a long statement: a full pipe
// splits the statement, and puts the next message after the piece.
std::string known_parts_of_prefix(const std::string& prefix) {
  static const std::regex kPart(fmt::format(R"({}|\[\d{{1,7}}\]( [\w-]+@[\w-]+)?)", kTime));
  const std::string searched = prefix.substr(0, kLongestPrefix);
  std::string kept;
  for (std::sregex_iterator part(searched.begin(), searched.end(), kPart); part != std::sregex_iterator(); ++part)
    kept += part->str() + " ";
  return kept;
}

std::string line_of(std::string_view prefix, std::string_view label, std::string_view text) {
  const std::string_view known = known_beginning_of(text);
  return fmt::format("{}{}:  {}{}\n", prefix, label, known, known == text ? "" : kLeftOut);
}

std::string without_statements(const std::vector<LogMessage>& messages) {
  std::string kept;
  for (const LogMessage& message : messages) {
    const std::string prefix = known_parts_of_prefix(message.prefix);
    kept += line_of(prefix, message.label, message.text);
    if (!known_beginning_of(message.detail).empty()) kept += line_of(prefix, "DETAIL", message.detail);
    if (!known_beginning_of(message.hint).empty()) kept += line_of(prefix, "HINT", message.hint);
  }
  return kept;
}

// These programs read no rows. A line that continues a message of PostgreSQL begins with white space, so it cannot be
// mistaken for one of their lines.
bool is_of_known_program(std::string_view line) {
  static const std::regex kBeginning(fmt::format(
      R"({journal}systemd\[1\]: |({journal}[\w.@-]+\[\d+\]: )?({time} ){{0,2}}({ours}|{pgbackrest}))",
      fmt::arg("journal", fmt::format(R"({} \S+ )", kTime)), fmt::arg("time", kTime),
      fmt::arg(
          "ours",
          fmt::format(R"({} (DEBUG|INFO|WARNING|ERROR|CRITICAL): \S|\{{"asctime": |guardian: |\[matriarch\] )", kTime)),
      fmt::arg("pgbackrest", R"(P\d\d +(INFO|WARN|ERROR): \S|ERROR: \[\d{3}\]: )")));
  const std::string_view beginning = line.substr(0, kLongestPrefix);
  return std::regex_search(beginning.begin(), beginning.end(), kBeginning, std::regex_constants::match_continuous);
}

std::string known_part_of_line(std::string_view line) {
  const LogMessage message = message_of_line(line);
  // Such a line may quote a message of the server.
  if (is_of_known_program(line)) {
    const bool is_whole = message.label.empty() || message.prefix.ends_with(" UTC [matriarch] ");
    return is_whole ? fmt::format("{}\n", line) : line_of(message.prefix, message.label, message.text);
  }
  // After an unknown label, or in a continuation line, a statement may contain text that looks like a label.
  const bool is_message = !message.label.empty() && !message.prefix.contains(":  ") && !message.prefix.contains('\t');
  if (!is_message) return fmt::format("{}\n", kLeftOut);
  return line_of(known_parts_of_prefix(message.prefix), message.label, message.text);
}

}  // namespace

std::string stderr_without_statements(std::string_view log) {
  std::string kept;
  for (const std::string_view line : split(log, '\n')) {
    if (!line.empty() && !line.starts_with('\t')) kept += known_part_of_line(line);
  }
  return kept;
}

std::string csvlog_without_statements(std::string_view log) {
  return without_statements(messages_in_csvlog(log));
}

std::string jsonlog_without_statements(std::string_view log) {
  return without_statements(messages_in_jsonlog(log));
}

}  // namespace matriarch::model
