// What is left of an upgrade when the cluster serves again.
#pragma once

#include "operations/steps/upgrade.hpp"

namespace matriarch::operations {

// The old system's WAL up to `checkpoint`, where it stopped serving, as far as the archive lacks it.
// REQUIRES: the repository has not been told of the new system, for then it refuses the old.
void archive_former_wal(const Upgrade& upgrade, model::Lsn checkpoint);

struct Statistics {
  Words damage;    // tables that PostgreSQL finds corrupt
  Words failures;  // of any other kind
};
Statistics make_statistics(const Upgrade& upgrade);
// Returns what has failed.
Words update_extensions(const Node& node);
// Asks this member's server, and waits a while for one that starts.
void require_file_of_each_relation(const Node& node);

}  // namespace matriarch::operations
