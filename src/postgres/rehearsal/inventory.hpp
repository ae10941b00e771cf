// A new connection of the agent to its own server, and what it reads there: settings, libraries, collations.
#pragma once

#include <array>

#include "postgres/local_server.hpp"
#include "postgres/rehearsal/databases.hpp"

namespace matriarch::postgres {

inline constexpr std::array kChecksOfInventory{
    "agent_login",      "primary_read_only", "settings_differ",        "library_missing",
    "libraries_differ", "collation_version", "subscription_incomplete"};

// Kept between two inventories of one running server.
struct InventoryMemory {
  Databases databases;
  std::string fingerprint_key;
  std::map<std::string, std::string> tried_tls;  // what ALTER SYSTEM had set at the last trial
};

// For settings that are not in force yet. Rows of kind, name, size and the setting; the library is missing where the
// kind is "library" and there is no size.
std::string query_for_libraries(const Connection& connection, const std::map<std::string, std::string>& parameters);

// REQUIRES: one at a time for each `memory`.
asio::awaitable<Probed> take_inventory(LocalServer& local, std::shared_ptr<InventoryMemory> memory, bool is_retry);

}  // namespace matriarch::postgres
