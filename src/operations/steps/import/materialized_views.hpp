// Materialized views are not replicated. They are refreshed on the inactive side before each cutover.
#pragma once

#include "operations/steps/import/sides.hpp"

namespace matriarch::operations::importing {

// Refreshes the views that are populated on the writable side, each with the settings of its owner's sessions.
void refresh_materialized_views(Database& database);
// Refreshes the unpopulated views of the inactive side. This is used when the writable side is unreachable.
void fill_materialized_views(Database& database);

}  // namespace matriarch::operations::importing
