// The sessions on this node's server, as pg_hba sees them.
#pragma once

#include <boost/json.hpp>
#include <memory>

#include "model/settings.hpp"
#include "postgres/process/waiting.hpp"

namespace matriarch::postgres {

// Each is {"user", "database", "address", "tls", "has_certificate", "has_md5_verifier", "groups", "standby"}. There are
// no duplicates, and at most 10,000 entries. No database means physical replication. The address of a Unix socket is
// "local". "standby" says that this server is a standby. Matriarch's own sessions are left out.
asio::awaitable<model::Result<boost::json::array>> present_logins(std::shared_ptr<const model::Settings> settings,
                                                                  Deadline deadline);

}  // namespace matriarch::postgres
