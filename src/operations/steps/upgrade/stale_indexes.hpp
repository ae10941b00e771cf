// Indexes that pg_upgrade carries over, and that the new version reads differently. They are marked invalid before any
// client gets in, so that no query reads them, and are then rebuilt. Everything throws Failure.
//
// They cannot be rebuilt sooner: that would empty their files, which the old data shares for the way back.
#pragma once

#include "operations/steps/server/private_server.hpp"
#include "operations/steps/upgrade/upgrade.hpp"

namespace matriarch::operations {

// For the check, on the old primary. Adds what the operator must know to `findings`.
void find_indexes_read_differently(const Upgrade& upgrade, UpgradeCheckResult& findings);
// The same for collations that another version of ICU or the C library changes. REQUIRES: `trial` has the schema.
void find_changed_collations(const Upgrade& upgrade, const PrivateServer& trial, UpgradeCheckResult& findings);
// Throws if one of them could not be rebuilt.
void try_stale_indexes(const Upgrade& upgrade, const StaleIndexes& stale);

// In the new data, by a server that nobody else reaches.
void mark_stale_indexes(const Upgrade& upgrade, const StaleIndexes& stale, const Texts& settings);

// Those that constraints rest on, at once and with a lock on their tables.
Aftercare rebuild_constraints(const Node& node, const UpgradeOrder& order);
// All that are left, beside the clients.
Aftercare rebuild_indexes(const Node& node, const UpgradeOrder& order);

}  // namespace matriarch::operations
