// What recovered data needs before a cluster serves it. All of it can be repeated, and throws Failed.
#pragma once

#include "operations/steps/private_server.hpp"

namespace matriarch::operations {

// That this host can open each database.
void require_locales(const PrivateServer& server);
// Which also checks the pages' checksums. The text of a failure begins with kUnreadable.
inline constexpr std::string_view kUnreadable = "the table ";
void read_every_row(const PrivateServer& server);

// The roles of the node's file, with today's passwords and `expiries`: they may have been made or changed since the
// target.
void make_own_roles(const Node& node, const PrivateServer& server, const Texts& expiries);

// These return warnings for the operator.
// A publisher does not send again what its subscriber has confirmed since the target, and nothing would show the gap.
Words disable_subscriptions(const PrivateServer& server);
// For a new cluster, which has roles and a pg_hba.conf of its own.
Words review_former_logins(const PrivateServer& server);

// Older versions of pg_cron have no setting for that.
void deactivate_cron_jobs(const PrivateServer& server);

}  // namespace matriarch::operations
