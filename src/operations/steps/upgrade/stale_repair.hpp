// Repairs what stale_objects.hpp finds, so that no client gets a wrong result from it. Everything throws Failure.
//
// The repair cannot happen before the new server runs: it would change files that the old data shares for the rollback.
// So the new server starts with stale indexes marked invalid, and with a connection limit of 0 for each database that
// has an object which blocks clients. These marks tell what is left to do, also to another primary.
#pragma once

#include "operations/steps/server/private_server.hpp"
#include "operations/steps/upgrade/upgrade.hpp"

namespace matriarch::operations {

// For the check, on the old primary: adds what will be repaired and its cost, and what could not be, to `findings`.
void plan_repairs(const Upgrade& upgrade, const UpgradeOrder& order, const PrivateServer& trial,
                  UpgradeCheckResult& findings);

// Runs in the new data, on a PrivateServer. Returns the previous connection limit of each database that it blocks.
Texts mark_stale_objects(const Upgrade& upgrade, const UpgradeOrder& order, const Texts& settings);

// Repairs the objects that block clients, and opens their databases.
Aftercare repair_closed_databases(const Node& node, const UpgradeOrder& order);
// Repairs all that is left, while clients work. Throws if a database has to stay blocked.
Aftercare repair_the_rest(const Node& node, const UpgradeOrder& order);

}  // namespace matriarch::operations
