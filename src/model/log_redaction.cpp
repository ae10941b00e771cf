#include "model/log_redaction.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <initializer_list>
#include <ranges>
#include <span>

#include "model/log_messages.hpp"
#include "model/text.hpp"

namespace matriarch::model {
namespace {

constexpr std::string_view kLeftOut = "[left out]";
constexpr std::size_t kLongestPrefix = 200;
constexpr std::size_t kLongText = 1'000;  // of the labelled parts of a message that can be torn, one is longer

std::string up_to_any(std::string_view text, std::initializer_list<std::string_view> marks) {
  std::size_t end = text.size();
  for (const std::string_view mark : marks) end = std::min(end, text.find(mark));
  return fmt::format("{}{}", text.substr(0, end), end < text.size() ? kLeftOut : "");
}

// The prefix of a parallel worker, of a subscription's, or of a scheduled job has no user.
bool is_of_session(const LogMessage& message) {
  return message.prefix.contains('@') || message.has_context;
}

// With exit_on_error, any error of a session is FATAL.
bool ends_a_process(const LogMessage& message) {
  return message.label == "PANIC" || (message.label == "FATAL" && !is_of_session(message));
}

// RAISE can say anything, with values and without quotes. So only words of this list are kept.
constexpr std::string_view kKnownBeginnings =
    "could not open file |could not read block|could not write |could not extend file |could not access file |"
    "could not connect |could not receive data |invalid page |page verification failed|requested WAL segment |"
    "requested starting point |replication slot |out of memory|out of shared memory|deadlock detected|duplicate key |"
    "canceling statement due to conflict with recovery|canceling statement |canceling autovacuum task|"
    "canceling the wait for synchronous replication|canceling wait for synchronous replication|"
    "terminating connection due to administrator command|terminating connection |password authentication failed |"
    "no pg_hba.conf entry |pg_hba.conf rejects |sorry, too many clients|remaining connection slots |"
    "number of requested standby connections |the database system is starting up|the database system is shutting down|"
    "the database system is |recovery aborted because of insufficient parameter settings|"
    "archiving write-ahead log file |oldest xmin is far in the past|database |role ";

std::string known_beginning_of(std::string_view text) {
  for (const std::string_view known : split(kKnownBeginnings, '|')) {
    if (text.starts_with(known)) return fmt::format("{}{}", known, text == known ? "" : kLeftOut);
  }
  return std::string(kLeftOut);
}

std::string harmless_text(const LogMessage& message) {
  if (ends_a_process(message)) return message.text;
  if (message.label == "FATAL" || message.label == "ERROR" || message.label == "WARNING")
    return known_beginning_of(message.text);
  if (is_of_session(message) || message.label != "LOG") return std::string(kLeftOut);
  // The prefix may not tell a session. In every language, two blanks follow the duration of a slow statement.
  return up_to_any(message.text, {"  ", "statement: ", "execute ", "AUDIT: ", "\n"});
}

std::string line_of(const LogMessage& message, std::string_view label, std::string_view text) {
  return fmt::format("{}{}:  {}\n", message.prefix, label, text);
}

std::string without_statements(const std::vector<LogMessage>& messages) {
  std::string kept;
  for (const LogMessage& message : messages) {
    kept += line_of(message, message.label, harmless_text(message));
    if (!ends_a_process(message)) continue;
    if (!message.detail.empty()) kept += line_of(message, "DETAIL", message.detail);
    if (!message.hint.empty()) kept += line_of(message, "HINT", message.hint);
  }
  return kept;
}

// As the agent's lines and pgBackRest's do, behind their own time and the journal's.
bool begins_with_level(std::string_view line) {
  constexpr std::array<std::string_view, 6> kLevels{
      " DEBUG: ", " INFO: ", " WARN: ", " WARNING: ", " ERROR: ", " CRITICAL: "};
  const std::string_view beginning = line.substr(0, kLongestPrefix);
  return line.size() < kLongText &&
         std::ranges::any_of(kLevels, [&](std::string_view level) { return beginning.contains(level); });
}

// A full pipe tears a message of over PIPE_BUF bytes, and puts others' between its pieces. A piece then stands
// without its label, like a line of another program.
bool may_have_torn_messages(const std::vector<std::string_view>& lines) {
  std::size_t since_label = 0;
  for (const std::string_view line : lines) {
    if (begins_with_level(line) || !message_of_line(line).label.empty()) since_label = 0;
    since_label += line.size();
    if (since_label >= kLongText) return true;
  }
  return false;
}

// In stderr, they are among the labelled lines after the message.
bool begins_with_context(std::span<const std::string_view> lines) {
  for (const std::string_view line : lines) {
    const std::string label = message_of_line(line).label;
    if (label.empty() || label == "DETAIL" || label == "HINT") continue;
    return label == "CONTEXT" || label == "STATEMENT" || label == "QUERY";
  }
  return false;
}

}  // namespace

std::string stderr_without_statements(std::string_view log) {
  const auto lines = split(log, '\n');
  const bool may_be_torn = may_have_torn_messages(lines);
  std::string kept;
  bool follows_an_end = false;
  for (const auto [number, line] : std::views::enumerate(lines)) {
    if (line.empty() || line.starts_with('\t')) continue;
    LogMessage message = message_of_line(line);
    if (message.label == "LOG" || message.label == "FATAL")
      message.has_context = begins_with_context(std::span(lines).subspan(static_cast<std::size_t>(number) + 1));
    const bool is_whole = message.label.empty() ? begins_with_level(line) : message.prefix.size() <= kLongestPrefix;
    if (may_be_torn && !is_whole) {
      kept += fmt::format("{}\n", kLeftOut);
      continue;
    }
    // A label that is not known; or a continued line behind the journal's prefix, where its tab may be blanks.
    if (message.label.empty() || message.prefix.contains(":  ") || message.prefix.contains('\t')) {
      kept += up_to_any(line, {":  ", "\t"}) + "\n";
      continue;
    }
    const bool explains_an_end = follows_an_end && (message.label == "DETAIL" || message.label == "HINT");
    kept += line_of(message, message.label, explains_an_end ? message.text : harmless_text(message));
    follows_an_end = explains_an_end || ends_a_process(message);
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
