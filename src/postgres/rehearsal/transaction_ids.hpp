// PostgreSQL refuses every write when its oldest transaction or multixact id is two billion behind ("Preventing
// Transaction ID Wraparound Failures" in its manual). All members have the same ids, so no failover helps. The age is
// therefore reported long before, together with what keeps vacuum from lowering it.
#pragma once

#include <array>

#include "postgres/local_server.hpp"
#include "postgres/rehearsal/trial.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

inline constexpr std::array kChecksOfIds{"transaction_ids_used_up", "transaction_ids_old"};

// Also notes both ages in node(). Only a primary has findings.
asio::awaitable<Probed> look_at_transaction_ids(LocalServer& local);

}  // namespace matriarch::postgres
