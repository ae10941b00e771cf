// What this node's embedded store reports about its health, its disk and its members.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <optional>
#include <string>
#include <vector>

#include "rest/health.hpp"
#include "rest/metrics.hpp"

namespace matriarch::node {

// The store is asked directly, because the agent's own client continues through other nodes while this node's store
// hangs.
boost::asio::awaitable<rest::OwnStore> ask_own_store(std::string run_directory);

// Returns nothing if the store does not answer within half a second.
boost::asio::awaitable<std::optional<rest::StoreDisk>> ask_for_store_disk(std::string run_directory);

// The document of `store status`, for which the store checks whether the other members are up. Null if there is no
// answer.
boost::asio::awaitable<boost::json::value> ask_for_store_members(std::string run_directory);

// The names of the store's members, including those that are down. Empty if the store does not answer.
boost::asio::awaitable<std::vector<std::string>> names_in_store(std::string run_directory);

// Has the store reread its secrets and CA certificates. Returns the reason if that fails.
boost::asio::awaitable<std::string> reload_own_store(std::string run_directory);

}  // namespace matriarch::node
