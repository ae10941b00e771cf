// What a standby does to be rid of a silent primary. The contracts are those of ports::Postgres.
#pragma once

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

asio::awaitable<Outcome> cut_stream(std::shared_ptr<LocalServer> local);
asio::awaitable<Outcome> run_fence_command(std::shared_ptr<LocalServer> local, model::MemberName against);

}  // namespace matriarch::postgres
