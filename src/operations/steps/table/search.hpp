// Searches the archive for the moment at which a table was dropped, truncated or changed.
#pragma once

#include "operations/model/table_steps.hpp"
#include "operations/steps/node.hpp"

namespace matriarch::operations::one_table {

// Throws Failure if the archive lacks some of the WAL up to `search.primary`, for the newest mishap may be in that.
Namesakes search_table(const Node& node, const TableSearch& search);

}  // namespace matriarch::operations::one_table
