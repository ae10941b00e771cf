// The results of PgBouncer's SHOW commands, read by the names of their columns. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace matriarch::model {

// The console refuses to pause its own database, so this changes nothing. The refusal shows whether all databases are
// paused, also before 1.19, which introduced SHOW STATE (PgBouncer's admin.c). It appears as an error in PgBouncer's
// log.
inline constexpr const char* kAskWhetherPaused = "PAUSE pgbouncer";
inline constexpr const char *kRefusalIfPaused = "already suspended/paused", *kRefusalIfNot = "cannot pause admin db";

using ConsoleRow = std::map<std::string, std::string>;
using ConsoleTable = std::vector<ConsoleRow>;

// Empty, or 0, where this version has no such column.
std::string cell_of(const ConsoleRow& row, const std::string& column);
std::int64_t number_of(const ConsoleRow& row, const std::string& column);
// SHOW CONFIG and SHOW STATE as one row.
ConsoleRow by_key(const ConsoleTable& table);

// `config` is SHOW CONFIG as one row. With session pooling, PAUSE holds new clients at once, but returns only when all
// sessions have ended.
bool pools_sessions(const ConsoleRow& config);
inline constexpr std::chrono::milliseconds kForPauseOfSessions{10};
// Whether, according to SHOW CONFIG, a client sees the session state that the previous client has left.
bool shares_sessions(const ConsoleRow& config);

// SHOW STATE came with `peer_id`, in 1.19. In earlier versions, the question leaves a line in PgBouncer's log.
std::string question_of_pause(const ConsoleRow& config);
bool says_paused(const ConsoleTable& answer);
bool says_paused(const std::string& refusal);

// A row of SHOW POOLS.
struct Pool {
  std::string database, user;
  std::int64_t clients = 0, waiting = 0;       // `clients` includes those that wait
  std::int64_t servers = 0, busy_servers = 0;  // connections that have logged in
  std::int64_t longest_wait_s = 0;
  std::int64_t logins = 0;  // server connections that are still logging in
  bool waits_for_login() const { return waiting > 0 && servers == 0; }
  bool may_be_paused() const { return waits_for_login() && logins == 0; }
};
// Without the console's own pool.
std::vector<Pool> pools_in(const ConsoleTable& table);

}  // namespace matriarch::model
