// The tables of PgBouncer's console, read by the names of their columns. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace matriarch::model {

// The console refuses to pause its own database, so this changes nothing. The refusal tells whether all databases are
// paused, also before 1.19, which has brought SHOW STATE (PgBouncer's admin.c). It is an error in PgBouncer's log.
inline constexpr const char* kAskWhetherPaused = "PAUSE pgbouncer";
inline constexpr const char *kRefusalIfPaused = "already suspended/paused", *kRefusalIfNot = "cannot pause admin db";

using ConsoleRow = std::map<std::string, std::string>;
using ConsoleTable = std::vector<ConsoleRow>;

// Empty, or 0, where this version has no such column.
std::string cell_of(const ConsoleRow& row, const std::string& column);
std::int64_t number_of(const ConsoleRow& row, const std::string& column);
// SHOW CONFIG and SHOW STATE as one row.
ConsoleRow by_key(const ConsoleTable& table);

// By that row of SHOW CONFIG. Its PAUSE holds new clients at once, but is answered only when all sessions have ended.
bool pools_sessions(const ConsoleRow& config);
inline constexpr std::chrono::milliseconds kForPauseOfSessions{10};
// By SHOW CONFIG, too: a client finds what the one before it has left in the session.
bool shares_sessions(const ConsoleRow& config);

// SHOW STATE came with `peer_id`, in 1.19. Before, the question leaves a line in PgBouncer's log.
std::string question_of_pause(const ConsoleRow& config);
bool says_paused(const ConsoleTable& answer);
bool says_paused(const std::string& refusal);

// A row of SHOW POOLS.
struct Pool {
  std::string database, user;
  std::int64_t clients = 0, waiting = 0;       // those that wait are among the clients
  std::int64_t servers = 0, busy_servers = 0;  // that have logged in
  std::int64_t longest_wait_s = 0;
  std::int64_t logins = 0;  // at the server, that are under way
  bool waits_for_login() const { return waiting > 0 && servers == 0; }
  bool may_be_paused() const { return waits_for_login() && logins == 0; }
};
// Without the console's own.
std::vector<Pool> pools_in(const ConsoleTable& table);

}  // namespace matriarch::model
