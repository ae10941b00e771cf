// Why a connection attempt failed. libpq reports the SQLSTATE only inside its verbose message.
#pragma once

#include <string>
#include <string_view>

namespace matriarch::postgres {

inline constexpr std::string_view kNotAuthorized = "28000", kWrongPassword = "28P01", kTooManyConnections = "53300",
                                  kNoSuchDatabase = "3D000";

struct LoginError {
  std::string what;      // one line, as libpq words it by default
  std::string sqlstate;  // empty: no server refused the connection
};
// libpq may have tried with and without TLS, and pg_hba.conf often allows only one of the two. The SQLSTATE is then
// that of the attempt which pg_hba.conf let through.
LoginError read_login_error(std::string_view verbose_message);

// libpq does not expose the errno of a failed connect(), only its text.
bool tells_of_no_server(std::string_view message);

// The causes in LoginError::what, each once and without the addresses.
std::string causes_in(std::string_view what);

}  // namespace matriarch::postgres
