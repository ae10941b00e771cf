// The initial copy of the rows, over the import's own connections.
//
// Each table is copied in a snapshot that corresponds to a position in the source's WAL. This cluster records that
// position in the transaction that completes the table, and the subscription skips the table's earlier changes.
// Completed tables therefore survive a crash or a failover, and the others are copied in a new snapshot.
#pragma once

#include "operations/steps/import/sides.hpp"

namespace matriarch::operations::importing {

// In each database that has no subscription yet: copies the published tables, builds their indexes, and subscribes.
void copy_rows(Sides& sides);
// Runs ANALYZE on the imported tables in this cluster.
void analyze_tables(Sides& sides);

}  // namespace matriarch::operations::importing
