// Whether the local data went another way than the leader's: both sides are asked, `divergence.hpp` judges.
#pragma once

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

asio::awaitable<model::DivergenceReport> check_divergence(std::shared_ptr<LocalServer> local, ports::Source leader,
                                                          Deadline deadline);

}  // namespace matriarch::postgres
