// Replication carries no sequences. A cut takes them along, and between cuts they follow, for a side may be opened
// without one.
#pragma once

#include "operations/steps/import/sides.hpp"

namespace matriarch::operations::importing {

// SQL for the closed side, which gives its sequences the present values of the open one.
std::string statement_that_copies_sequences(Database& database);
// Runs that, unless an application is changing a sequence's definition just now. Returns whether it has.
bool follow_sequences(Database& database);

}  // namespace matriarch::operations::importing
