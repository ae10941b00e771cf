// Finds what prevents an import, and what the import would not copy. Nothing here makes a change.
#pragma once

#include "operations/steps/import/sides.hpp"

namespace matriarch::operations::importing {

// Runs on the primary. In `asked`, only the fields that the user can specify are set.
ImportFindings check_import(const Node& node, const ImportOrder& asked);
// Runs on each member: what the member would lack to replicate from the source if it became the primary.
Remarks check_member(const Node& node, const ImportOrder& order);

// What logical replication cannot handle in the database, each with its remedy.
Words obstacles_in(Database& database, Side side);

// Names the databases that were created on the writable side since the start. Empty if there are none.
std::string why_databases_stay_behind(Sides& sides);

}  // namespace matriarch::operations::importing
