// PostgreSQL's log in files of ours (docs/logs.md): where they are, what `create` sets and `doctor` offers, and how a
// member is asked for them.
#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "model/json_codec.hpp"
#include "model/settings.hpp"

namespace matriarch::model {

inline std::string server_log_directory(const Settings& settings) {
  return settings.server_log_dir.empty() ? settings.postgresql.data_dir + ".log" : settings.server_log_dir;
}

inline constexpr const char *kUsualServerLogSize = "1GB", *kUsualDeadClientAfter = "30s";

struct UsualParameter {
  const char *name, *value;
  int from_major_version = 0;
};

inline constexpr std::array<UsualParameter, 6> kLogParameters{{
    {"logging_collector", "off"},  // it makes every session wait for its disk, and the RPMs turn it on
    {"log_destination", "stderr"},
    {"log_line_prefix", "%m [%p] %q%u@%d "},
    {"log_lock_waits", "on"},
    {"log_min_duration_statement", "1s"},
    {"log_parameter_max_length", "0", 13},
}};

// No tcp_user_timeout, which also cuts off a client that pauses while it reads: see postgres/health/dead_clients.hpp.
inline constexpr std::array<UsualParameter, 4> kDeadClientParameters{{
    {"tcp_keepalives_idle", "15"},
    {"tcp_keepalives_interval", "5"},
    {"tcp_keepalives_count", "3"},
    {"client_connection_check_interval", "15s", 14},  // each check logs a session's wait for a lock again
}};

// The body of POST /matriarch/logs. The first request names a time or nothing, and each later one the position from the
// last answer.
struct LogQuestion {
  std::string since = {};  // ISO 8601
  std::uint64_t file = 0, offset = 0;
};
BOOST_DESCRIBE_STRUCT(LogQuestion, (), (since, file, offset))

// The body of the answer is the lines, which need not be UTF-8. This struct is sent in the header kLogHeader.
struct LogAnswer {
  std::uint64_t file = 0, offset = 0;
  bool has_more = false;
  bool has_gap = false;  // lines before these were rotated away before they were read
  std::string now = {};  // by the member's clock, in the format of the lines' timestamps
};
BOOST_DESCRIBE_STRUCT(LogAnswer, (), (file, offset, has_more, has_gap, now))

inline constexpr const char* kLogHeader = "X-Matriarch-Log";

}  // namespace matriarch::model
