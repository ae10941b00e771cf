#include "postgres/formats/log_formats.hpp"

#include <fmt/format.h>

#include "model/log_messages.hpp"
#include "postgres/formats/text.hpp"

namespace matriarch::postgres {
namespace {

using model::LogMessage;

// A refused login, a server that starts or stops, no such database, too many clients.
bool sends_client_away(std::string_view sqlstate) {
  return sqlstate.starts_with("28") || sqlstate.starts_with("57P") || sqlstate == "3D000" || sqlstate == "53300";
}

void append_plain(std::string& log, const LogMessage& message) {
  if (message.label.empty() || sends_client_away(message.sqlstate)) return;
  log += fmt::format("{}:  {}\n", message.label, one_line(message.text));
  if (!message.detail.empty()) log += fmt::format("DETAIL:  {}\n", one_line(message.detail));
  if (!message.hint.empty()) log += fmt::format("HINT:  {}\n", one_line(message.hint));
}

}  // namespace

std::string plain_message(std::string_view line) {
  const LogMessage message = model::message_of_line(line);
  return message.label.empty() ? std::string() : fmt::format("{}:  {}", message.label, message.text);
}

std::string plain_from_stderr(std::string_view log) {
  std::string plain;
  std::string sqlstate;
  for (const std::string_view line : lines_of(log)) {
    LogMessage message = model::message_of_line(line);
    if (message.label.empty()) continue;
    if (message.label == "DETAIL" || message.label == "HINT") message.sqlstate = sqlstate;
    sqlstate = message.sqlstate;
    append_plain(plain, message);
  }
  return plain;
}

std::string plain_from_csvlog(std::string_view log) {
  std::string plain;
  for (const LogMessage& message : model::messages_in_csvlog(log)) append_plain(plain, message);
  return plain;
}

std::string plain_from_jsonlog(std::string_view log) {
  std::string plain;
  for (const LogMessage& message : model::messages_in_jsonlog(log)) append_plain(plain, message);
  return plain;
}

}  // namespace matriarch::postgres
