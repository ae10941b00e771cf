// Telling a member of any version how far our log goes.
#pragma once

#include <boost/asio/awaitable.hpp>

#include "consensus/membership/messages.hpp"
#include "consensus/raft/calls.hpp"

namespace matriarch::consensus::membership {

// The first release refuses a Report and is sent an Inquire then: it tells its condition, and nothing of the asker's
// log. `timeout` bounds each of the two calls. Nothing: no answer.
boost::asio::awaitable<std::optional<Reply>> send_report(raft::Calls& calls, std::string address, std::uint64_t id,
                                                         Report report, std::chrono::milliseconds timeout);

}  // namespace matriarch::consensus::membership
