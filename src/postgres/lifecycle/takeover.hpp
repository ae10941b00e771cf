// What a standby does to be rid of a silent primary. The contracts are those of ports::Postgres.
#pragma once

#include "postgres/site.hpp"

namespace matriarch::postgres {

asio::awaitable<Outcome> cut_stream(std::shared_ptr<Site> site);
asio::awaitable<Outcome> run_fence_command(std::shared_ptr<Site> site, model::MemberName against);

}  // namespace matriarch::postgres
