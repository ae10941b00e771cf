// Logical replication does not replicate sequences. A cutover copies them. They are also copied regularly between
// cutovers, because a side may have to be opened without one.
#pragma once

#include "operations/steps/import/sides.hpp"

namespace matriarch::operations::importing {

// SQL for the inactive side, which sets its sequences to their current values on the writable side.
std::string statement_that_copies_sequences(Database& database);
// Runs that SQL, unless an application is changing a sequence's definition. Returns whether the values were copied.
bool follow_sequences(Database& database);

}  // namespace matriarch::operations::importing
