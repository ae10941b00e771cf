// The connections that this node depends on, as pg_hba sees them.
#pragma once

#include <boost/json.hpp>
#include <memory>

#include "model/cluster.hpp"
#include "model/settings.hpp"
#include "postgres/process/waiting.hpp"

namespace matriarch::postgres {

// Each is {"purpose", "to", "user", "database", "address", "sslmode", "has_password", "has_certificate"}. No database
// means physical replication. The address is the source address, "local" for a Unix socket, or empty if there is no
// route. Nothing is sent, except to the name server.
asio::awaitable<boost::json::array> needed_logins(std::shared_ptr<const model::Settings> settings,
                                                  std::shared_ptr<const model::Cluster> cluster, Deadline deadline);

}  // namespace matriarch::postgres
