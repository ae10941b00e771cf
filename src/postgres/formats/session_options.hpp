// The settings that our sessions rely on. Connection options override the configuration files, ALTER DATABASE and ALTER
// ROLE, whose defaults are meant for the applications.
#pragma once

#include <chrono>
#include <map>
#include <string>

namespace matriarch::postgres {

inline constexpr std::chrono::milliseconds kShortStatement{2000};

struct SessionKind {
  // of the server, which refuses a connection with an unknown setting; 0: use only what all versions know
  int version = 0;
  std::chrono::milliseconds statement_timeout{0};  // 0: none
  bool is_superuser = false;
  bool only_reads = false;  // and so sees the user's default_transaction_read_only
};

std::map<std::string, std::string> session_settings(const SessionKind& kind);
// The same for libpq's keyword "options".
std::string session_options(const SessionKind& kind);

// PGOPTIONS of bootstrap.post_bootstrap. Its SQL is the user's, and keeps the user's other defaults.
inline constexpr const char* kPostBootstrapOptions = "-c synchronous_commit=local -c statement_timeout=0";

}  // namespace matriarch::postgres
