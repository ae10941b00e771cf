// The part of the rehearsal that lists whatever could undercut a promise: WAL senders, subscriptions, slots, and the
// defaults of roles and databases. What breaks a promise is a finding; what the site has chosen is only named.
#pragma once

#include <array>
#include <chrono>

#include "postgres/local_server.hpp"
#include "postgres/rehearsal/trial.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

inline constexpr std::array kChecksOfCensus{"stranger_confirms", "subscription_unprotected", "subscription_stopped",
                                            "slot_holds_vacuum"};

// It has a query of its own, apart from the spot check: DROP SUBSCRIPTION locks a catalog for as long as its publisher
// is silent. `in_role_for`: how long this server has been a primary, or a standby.
asio::awaitable<Probed> take_census(LocalServer& local, const model::Cluster& cluster,
                                    std::chrono::seconds in_role_for);

}  // namespace matriarch::postgres
