// Steps that a command asks of a member before it changes something, outside any operation.
#pragma once

#include <boost/json.hpp>
#include <optional>

#include "client/client.hpp"

namespace matriarch::client {

// Warns of the primary's unlogged tables that have rows, and returns their names. Every command that promotes another
// member, or restarts the primary as a standby, calls this first.
boost::json::array tell_unlogged_tables(Client& client, const model::Cluster& cluster);

// Throws Failure if PostgreSQL on some member would not start with the parameters of this dynamic configuration. A
// member that cannot be asked tests the parameters when it receives them (postgres/configuration/parameter_trial.hpp).
void require_startable(Client& client, const model::Cluster& cluster, const boost::json::object& wanted);

}  // namespace matriarch::client
