// What recovered data needs before a cluster serves it. All of it can be repeated, and throws Failed.
#pragma once

#include "operations/private_server.hpp"

namespace matriarch::operations {

// That this host can open each database.
void require_locales(const PrivateServer& server);
// The roles of the node's file, with today's passwords: they may have been made or changed since the target.
void make_own_roles(const Node& node, const PrivateServer& server);
// A publisher does not send again what its subscriber has confirmed since the target, and nothing would show the gap.
// Returns a warning that names them; empty: there are none.
std::string disable_subscriptions(const PrivateServer& server);
// Older versions of pg_cron have no setting for that.
void deactivate_cron_jobs(const PrivateServer& server);

}  // namespace matriarch::operations
