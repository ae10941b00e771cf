// PostgreSQL's own table synchronization, which copies tables that are added later, and those that first_copy skips.
#pragma once

#include "operations/steps/import/sides.hpp"

namespace matriarch::operations::importing {

enum class Copy : std::uint8_t { kFirst, kLater };

// Waits until the inactive side has every published table. A table whose copy PostgreSQL cannot complete is copied
// again. Throws if a copy fails repeatedly, or if no copy runs for minutes.
void await_table_sync(Sides& sides, Copy which);
// Records the tables of --copy-anew, so that the next await_table_sync() copies them again. If that is not possible,
// returns the reason and records none.
std::string note_tables_to_copy_anew(Sides& sides);

// Records the tables that the subscription has yet to copy. Call this before dropping the subscription, which would
// lose that information.
void note_unfinished_tables(Database& database);
Words unfinished_tables(Database& database);

}  // namespace matriarch::operations::importing
