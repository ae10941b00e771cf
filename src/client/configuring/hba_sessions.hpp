// Whom of those who are connected now a change of pg_hba would shut out. Their sessions outlive the change, so they
// would notice only at their next login, which may be in a failover.
#pragma once

#include "client/client.hpp"
#include "client/configuring/hba_lists.hpp"

namespace matriarch::client {

// A member may have to wait for its turn, its server and its disk.
inline constexpr std::chrono::milliseconds kForLogins{15'000};

// By member, as postgres/logins/present_logins.hpp has them.
using PresentLogins = std::map<std::string, std::vector<boost::json::object>>;

// Each login is judged at every member in the role of its present server. The cluster's own logins are left to
// `lock_outs`. Pure.
std::vector<LockOut> sessions_locked_out(const ClusterHba& before, const ClusterHba& after,
                                         const PresentLogins& present);

// `lock_outs`, and the same for the sessions that the members tell of. It warns of a member that does not. A `reject`
// line is `added` to keep somebody out, so then no session stops the change.
std::vector<LockOut> all_lock_outs(Client& client, const model::Cluster& cluster, const ClusterHba& before,
                                   const ClusterHba& after, const std::string& added = {});

}  // namespace matriarch::client
