// Searches the archive and pg_wal for the moment at which a table was dropped, truncated or changed.
#pragma once

#include "operations/model/table_steps.hpp"
#include "operations/steps/node.hpp"

namespace matriarch::operations::one_table {

// Throws Failure if the WAL ends before `search.primary`, because the latest incident may be in the missing part.
Namesakes search_table(const Node& node, const TableSearch& search);

}  // namespace matriarch::operations::one_table
