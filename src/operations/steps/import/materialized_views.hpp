// Materialized views are not replicated, but computed on the closed side before each cut.
#pragma once

#include "operations/steps/import/sides.hpp"

namespace matriarch::operations::importing {

// Those that have rows on the open side, each as its owner's own session would.
void refresh_materialized_views(Database& database);
// Those of the closed side that have no rows yet, when the open one cannot be asked.
void fill_materialized_views(Database& database);

}  // namespace matriarch::operations::importing
