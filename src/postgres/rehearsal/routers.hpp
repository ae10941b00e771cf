// Whether the routers work, and admit only the clients that they should: the PgBouncers of `matriarch.pgbouncer`, and
// all that `matriarch.routers` lists.
#pragma once

#include <array>
#include <memory>

#include "postgres/local_server.hpp"
#include "postgres/rehearsal/trial.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

inline constexpr std::array kChecksOfRouters{"router_astray",       "router_paused",       "router_trusted",
                                             "router_shut_out",     "router_bypasses_hba", "pool_unguarded",
                                             "prepared_statements", "pgbouncer_version"};

bool has_routers(const model::Settings& settings);

// Each member checks its own pg_hba, because it may be the next primary. The primary also queries the routers,
// concurrently, so that an unreachable one delays no other. Its inventory has their ports as `ways_in`, and the part of
// its pg_hba that a proxy can enforce. `generate haproxy` reads that part, so the primary provides it even if no router
// is listed.
asio::awaitable<Probed> look_at_routers(LocalServer& local, std::shared_ptr<const model::Cluster> cluster,
                                        bool is_primary);

}  // namespace matriarch::postgres
