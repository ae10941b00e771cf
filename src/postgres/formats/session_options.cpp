#include "postgres/formats/session_options.hpp"

#include <fmt/format.h>

namespace matriarch::postgres {
namespace {

struct SessionSetting {
  const char* name;
  const char* value;
  int from_version = 0;
  bool needs_superuser = false;
};

// synchronous_commit and password_encryption are left out on purpose: we read the user's choice from our session.
constexpr SessionSetting kSessionSettings[] = {
    // What a statement may do. A standby refuses serializable; libpq takes a read-only primary for a standby.
    {"role", "none"},
    {"default_transaction_isolation", "read committed"},
    {"default_transaction_read_only", "off"},
    // What ends a statement or a session.
    {"lock_timeout", "0"},
    {"idle_in_transaction_session_timeout", "0"},
    {"idle_session_timeout", "0", 140000},
    {"transaction_timeout", "0", 170000},
    {"exit_on_error", "off"},
    {"temp_file_limit", "-1", 0, true},
    // What a statement means.
    {"search_path", "pg_catalog"},
    {"standard_conforming_strings", "on"},
    {"array_nulls", "on"},
    {"transform_null_equals", "off"},
    // How results are formatted. SQL_ASCII asks for no conversion, so that none can fail.
    {"client_encoding", "SQL_ASCII"},
    {"client_min_messages", "notice"},
    {"DateStyle", "ISO,MDY"},
    {"IntervalStyle", "postgres"},
    {"TimeZone", "GMT"},  // the one zone that needs no file
    {"bytea_output", "hex"},
    {"extra_float_digits", "1"},
    {"quote_all_identifiers", "off"},
    // What makes a small query slow, or makes it need files. With an enable_* switched off, plans look worth compiling.
    {"jit", "off"},
    {"max_parallel_workers_per_gather", "0"},
    {"work_mem", "4MB"},
    {"temp_tablespaces", ""},
    // Third-party code that runs when a session starts.
    {"local_preload_libraries", ""},
    {"session_preload_libraries", "", 0, true},
    {"event_triggers", "off", 170000, true},
    // Our queries would dominate the statistics.
    {"pg_stat_statements.track", "none", 0, true},
};

}  // namespace

std::map<std::string, std::string> session_settings(const SessionKind& kind) {
  std::map<std::string, std::string> settings{{"statement_timeout", std::to_string(kind.statement_timeout.count())}};
  for (const SessionSetting& setting : kSessionSettings) {
    if (kind.version >= setting.from_version && (kind.is_superuser || !setting.needs_superuser))
      settings.emplace(setting.name, setting.value);
  }
  if (kind.only_reads) settings.erase("default_transaction_read_only");
  return settings;
}

std::string session_options(const SessionKind& kind) {
  std::string options;
  for (const auto& [name, value] : session_settings(kind)) {
    options += fmt::format("{}-c {}=", options.empty() ? "" : " ", name);
    for (const char c : value) {
      if (c == ' ') options += '\\';
      options += c;
    }
  }
  return options;
}

}  // namespace matriarch::postgres
