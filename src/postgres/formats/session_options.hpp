// All that our sessions rely on. Options of a login win over the configuration files, ALTER DATABASE and ALTER ROLE,
// whose defaults belong to the applications.
#pragma once

#include <chrono>
#include <map>
#include <string>

namespace matriarch::postgres {

inline constexpr std::chrono::milliseconds kShortStatement{2000};

struct SessionKind {
  int version = 0;  // of the server, which refuses a login with a setting it does not know; 0: what all of them know
  std::chrono::milliseconds statement_timeout{0};  // 0: none
  bool is_superuser = false;
  bool only_reads = false;  // and so sees the default_transaction_read_only of the site
};

std::map<std::string, std::string> session_settings(const SessionKind& kind);
// The same for libpq's keyword "options".
std::string session_options(const SessionKind& kind);

// PGOPTIONS of bootstrap.post_bootstrap: its SQL is the site's, and keeps the site's other defaults.
inline constexpr const char* kPostBootstrapOptions = "-c synchronous_commit=local -c statement_timeout=0";

}  // namespace matriarch::postgres
