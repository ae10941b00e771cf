// The messages of PostgreSQL's log, whatever log_destination, log_error_verbosity and lc_messages are.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace matriarch::model {

struct LogMessage {
  std::string prefix = {};  // as log_line_prefix has made it. Of csvlog and jsonlog: "TIME [PID] USER@DATABASE "
  std::string label = {};   // in English: "FATAL", "DETAIL". Empty: this is not a message
  std::string sqlstate = {}, text = {}, detail = {}, hint = {};
};

// Parses a line of stderr, where DETAIL and HINT are messages of their own. A continuation line is not a message.
LogMessage message_of_line(std::string_view line);

// Each takes the end of a file, which may begin and end within a record.
std::vector<LogMessage> messages_in_csvlog(std::string_view log);
std::vector<LogMessage> messages_in_jsonlog(std::string_view log);

}  // namespace matriarch::model
