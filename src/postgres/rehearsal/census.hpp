// The readiness check that lists whatever could undermine a guarantee: WAL senders, subscriptions, slots, and the
// defaults of roles and databases. What breaks a guarantee is a finding; what the user has chosen is only listed.
#pragma once

#include <array>
#include <chrono>

#include "postgres/local_server.hpp"
#include "postgres/rehearsal/trial.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

inline constexpr std::array kChecksOfCensus{"stranger_confirms", "subscription_unprotected", "subscription_stopped",
                                            "slot_holds_vacuum"};

// Uses a query separate from the spot check, because DROP SUBSCRIPTION locks a catalog for as long as its publisher is
// unreachable. `in_role_for`: how long this server has been a primary, or a standby.
asio::awaitable<Probed> take_census(LocalServer& local, const model::Cluster& cluster,
                                    std::chrono::seconds in_role_for);

}  // namespace matriarch::postgres
