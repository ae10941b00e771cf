// Whether the routers lead to this server: the PgBouncers of `matriarch.pgbouncer`, and the listed HAProxies.
#pragma once

#include <array>
#include <memory>

#include "model/cluster.hpp"
#include "model/settings.hpp"
#include "postgres/formats/probe.hpp"
#include "postgres/process/waiting.hpp"

namespace matriarch::postgres {

inline constexpr std::array kChecksOfRouters{"router_astray", "router_paused", "prepared_statements"};

bool has_routers(const model::Settings& settings);

// The primary asks them, all at once: a silent one holds up no other. A standby only needs to know each PgBouncer.
asio::awaitable<Probed> look_at_routers(std::shared_ptr<const model::Settings> settings,
                                        std::shared_ptr<const model::Cluster> cluster, bool is_primary);

}  // namespace matriarch::postgres
