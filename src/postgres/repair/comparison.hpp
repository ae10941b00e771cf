// Whether the local data has diverged from the primary's. Both sides are queried, and `divergence.hpp` decides.
#pragma once

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

asio::awaitable<model::DivergenceReport> check_divergence(std::shared_ptr<LocalServer> local, ports::Source leader,
                                                          Deadline deadline);

}  // namespace matriarch::postgres
