// The copies that a subscription makes by itself: of tables that come later, and of those that first_copy leaves to it.
#pragma once

#include "operations/steps/import/sides.hpp"

namespace matriarch::operations::importing {

enum class Copy : std::uint8_t { kFirst, kLater };

// Until the closed side has every published table. A table whose copy PostgreSQL cannot complete is copied anew.
// Throws if a copy fails again and again, or if none runs for minutes.
void await_table_sync(Sides& sides, Copy which);
// So that the next await_table_sync() copies the tables anew that the operator has named. Returns why it cannot, and
// then notes none.
std::string note_tables_to_copy_anew(Sides& sides);

// Before the subscription ends, with which it would be forgotten: the tables that it has still to copy.
void note_unfinished_tables(Database& database);
Words unfinished_tables(Database& database);

}  // namespace matriarch::operations::importing
