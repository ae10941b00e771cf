// The first copy of the rows, by connections of our own.
//
// Each table is copied in a snapshot that belongs to a position in the source's WAL, and this cluster notes that
// position in the transaction that completes the table. The subscription leaves out a table's changes before it.
// So what is noted outlasts a crash or a failover, and the rest is copied in a new snapshot.
#pragma once

#include "operations/steps/import/sides.hpp"

namespace matriarch::operations::importing {

// In each database that does not follow yet: copies the published tables, builds their indexes, and subscribes.
void copy_rows(Sides& sides);
// Gathers this cluster's statistics of the imported tables.
void analyze_tables(Sides& sides);

}  // namespace matriarch::operations::importing
