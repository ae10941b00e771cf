// How a standby disconnects from an unreachable primary, and fences it. The contracts are those of ports::Postgres.
#pragma once

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

asio::awaitable<Outcome> cut_stream(std::shared_ptr<LocalServer> local);
asio::awaitable<Outcome> run_fence_command(std::shared_ptr<LocalServer> local, model::MemberName against);

}  // namespace matriarch::postgres
