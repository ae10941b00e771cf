// Which currently connected clients a change of pg_hba would lock out. Their sessions outlive the change, so they would
// notice only when they next connect, which may be during a failover.
#pragma once

#include "client/client.hpp"
#include "client/configuring/hba_lists.hpp"

namespace matriarch::client {

// A member may have to wait for its turn, its server and its disk.
inline constexpr std::chrono::milliseconds kForLogins{15'000};

// By member, as postgres/logins/present_logins.hpp has them.
using PresentLogins = std::map<std::string, std::vector<boost::json::object>>;

// Each session is checked against every member, in the role of the session's current server. The cluster's own
// connections are left to `lock_outs`. Pure.
std::vector<LockOut> sessions_locked_out(const ClusterHba& before, const ClusterHba& after,
                                         const PresentLogins& present);

// `lock_outs`, and the same for the sessions that the members report. Warns of a member that reports none. If `added`
// is a `reject` line, it is meant to lock somebody out, so no session stops the change.
std::vector<LockOut> all_lock_outs(Client& client, const model::Cluster& cluster, const ClusterHba& before,
                                   const ClusterHba& after, const std::string& added = {});

}  // namespace matriarch::client
