// What is left of an upgrade when the cluster serves again.
#pragma once

#include "operations/steps/upgrade.hpp"

namespace matriarch::operations {

// The old system's WAL up to `checkpoint`, where it stopped serving, as far as the archive lacks it.
// REQUIRES: the repository has not been told of the new system, for then it refuses the old.
void archive_former_wal(const Upgrade& upgrade, model::Lsn checkpoint);

// Damage: tables that PostgreSQL finds corrupt.
Aftercare make_statistics(const Upgrade& upgrade);
// Returns what has failed.
Words update_extensions(const Node& node);
// Asks this member's server, and waits a while for one that starts.
void require_file_of_each_relation(const Node& node);

}  // namespace matriarch::operations
