// Whether the routers work, and let in only whom they should: the PgBouncers of `matriarch.pgbouncer`, and all that
// `matriarch.routers` lists.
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

// Each member judges its own pg_hba, for it may lead next. The primary also asks the routers, all at once: a silent one
// holds up no other. Its inventory has their ports as `ways_in`, and what a proxy can follow of its pg_hba.
// `generate haproxy` reads the latter, so the primary provides it without any listed router too.
asio::awaitable<Probed> look_at_routers(LocalServer& local, std::shared_ptr<const model::Cluster> cluster,
                                        bool is_primary);

}  // namespace matriarch::postgres
