// What the embedded store of this node says of its health, its disk and its members.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <optional>
#include <string>
#include <vector>

#include "rest/health.hpp"
#include "rest/metrics.hpp"

namespace matriarch::node {

// Asked directly: the agent's own client goes on through other nodes while this one's store hangs.
boost::asio::awaitable<rest::OwnStore> ask_own_store(std::string run_directory);

// Nothing while it does not answer within half a second.
boost::asio::awaitable<std::optional<rest::StoreDisk>> ask_for_store_disk(std::string run_directory);

// The document of `store status`, for which it asks the other members whether they are there. Null: no answer.
boost::asio::awaitable<boost::json::value> ask_for_store_members(std::string run_directory);

// Of its members, those included that are down; none while it does not answer.
boost::asio::awaitable<std::vector<std::string>> names_in_store(std::string run_directory);

// Has it read its secrets and authorities again. Returns why it has not.
boost::asio::awaitable<std::string> reload_own_store(std::string run_directory);

}  // namespace matriarch::node
