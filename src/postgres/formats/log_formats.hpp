// The server's log in one form, whatever log_destination, log_error_verbosity and lc_messages are: lines like "FATAL:
// text", with English severities.
#pragma once

#include <string>
#include <string_view>

namespace matriarch::postgres {

// "2026-07-01 10:00:00.123 UTC [4711] FATALE:  53100: text" is "FATAL:  text". Empty for a line without a severity.
std::string plain_message(std::string_view line);

// Each takes the tail of a file, which may begin and end within a record. Messages whose SQLSTATE says that a client
// was rejected are left out.
std::string plain_from_stderr(std::string_view log);
std::string plain_from_csvlog(std::string_view log);
std::string plain_from_jsonlog(std::string_view log);

}  // namespace matriarch::postgres
