// An operator's changes to the roster.
#pragma once

#include <functional>

#include "client/client.hpp"

namespace matriarch::client {

// Applies `change` to a fresh read and writes the roster. Retries a few times if an agent has written in between.
StoreAnswer<void> change_roster(Client& client, const std::string& cluster_name,
                                const std::function<void(model::Cluster&)>& change);

// For `leave` and `store remove`, whose own work does not depend on it: a failure is a warning.
void mark_as_removed(Client& client, const std::string& member);

}  // namespace matriarch::client
