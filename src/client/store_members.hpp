// What an operator is told when the embedded store does not answer.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "checks/store_members.hpp"
#include "model/settings.hpp"

namespace matriarch::client {

using checks::read_store_status;
using checks::StoreMembers;

// What is known of it and what to do, a line each; empty for another store.
std::string store_advice(const std::optional<StoreMembers>& members, std::string_view program);

// An error of a call, without the request: "192.0.2.11:8008: timed out".
std::string without_request(std::string what);

// The same for a store, and in our words for the embedded one. They claim nothing that only other members could know.
// `why_ended`: what this node's store or agent has left as its reason.
std::string said_plainly(const model::Settings& settings, std::string what, const std::string& why_ended = {});

}  // namespace matriarch::client
