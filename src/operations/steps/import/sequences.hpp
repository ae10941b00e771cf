// Replication carries no sequences. A cut takes them along; these are for a side that is opened without one.
#pragma once

#include "operations/steps/import/sides.hpp"

namespace matriarch::operations::importing {

// Makes matriarch_import.advance_sequences(). That sets each sequence beyond the numbers in the columns that draw on
// it, and returns those on which none does.
extern const char* const kAdvanceSequences;

// SQL for the closed side, which gives its sequences the present values of the open one.
std::string statement_that_copies_sequences(Database& database);
// Runs that, unless an application is changing a sequence's definition just now.
void follow_sequences(Database& database);

}  // namespace matriarch::operations::importing
