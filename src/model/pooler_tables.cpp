#include "model/pooler_tables.hpp"

#include "model/quantity.hpp"

namespace matriarch::model {

std::string cell_of(const ConsoleRow& row, const std::string& column) {
  const auto found = row.find(column);
  return found == row.end() ? "" : found->second;
}

std::int64_t number_of(const ConsoleRow& row, const std::string& column) {
  return parse_integer(cell_of(row, column)).value_or(0);
}

ConsoleRow by_key(const ConsoleTable& table) {
  ConsoleRow values;
  for (const ConsoleRow& row : table) values[cell_of(row, "key")] = cell_of(row, "value");
  return values;
}

bool pools_sessions(const ConsoleRow& config) {
  return cell_of(config, "pool_mode") == "session";
}

bool shares_sessions(const ConsoleRow& config) {
  return cell_of(config, "server_reset_query").empty() ||
         (!pools_sessions(config) && number_of(config, "server_reset_query_always") == 0);
}

std::string question_of_pause(const ConsoleRow& config) {
  return config.contains("peer_id") ? "SHOW STATE" : kAskWhetherPaused;
}

bool says_paused(const ConsoleTable& answer) {
  return cell_of(by_key(answer), "paused") == "yes";
}

bool says_paused(const std::string& refusal) {
  return refusal.contains(kRefusalIfPaused);
}

std::vector<Pool> pools_in(const ConsoleTable& table) {
  std::vector<Pool> pools;
  for (const ConsoleRow& row : table) {
    const auto of = [&](const char* column) { return number_of(row, column); };
    if (cell_of(row, "database") == "pgbouncer") continue;
    pools.push_back({.database = cell_of(row, "database"),
                     .user = cell_of(row, "user"),
                     .clients = of("cl_active") + of("cl_waiting"),
                     .waiting = of("cl_waiting"),
                     .servers = of("sv_active") + of("sv_idle") + of("sv_used") + of("sv_tested"),
                     .busy_servers = of("sv_active"),
                     .longest_wait_s = of("maxwait"),
                     .logins = of("sv_login")});
  }
  return pools;
}

}  // namespace matriarch::model
