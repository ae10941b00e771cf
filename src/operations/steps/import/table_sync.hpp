// The copies that a subscription makes by itself: of tables that come later, and of those that first_copy leaves to it.
#pragma once

#include "operations/steps/import/sides.hpp"

namespace matriarch::operations::importing {

// Until the closed side has every published table. A table whose copy PostgreSQL cannot complete is copied anew.
// Throws if a copy fails again and again, or if none runs for minutes.
void await_table_sync(Sides& sides);
// So that the next await_table_sync() copies the tables anew that the operator has named. Returns the names that are
// no imported table's, and then notes none.
Words note_tables_to_copy_anew(Sides& sides);

}  // namespace matriarch::operations::importing
