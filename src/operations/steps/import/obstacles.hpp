// What is in the way of an import, and what it would lose. Nothing here changes anything.
#pragma once

#include "operations/steps/import/sides.hpp"

namespace matriarch::operations::importing {

// On the primary. Of `asked`, only what the operator can give is set.
ImportFindings check_import(const Node& node, const ImportOrder& asked);
// On each member: what it lacks to follow the source, should it come to lead.
Remarks check_member(const Node& node, const ImportOrder& order);

// What logical replication cannot carry in that database, each with its remedy.
Words obstacles_in(Database& database, Side side);

// Names the databases that the open side has got since the start; empty: there are none.
std::string why_databases_stay_behind(Sides& sides);

}  // namespace matriarch::operations::importing
