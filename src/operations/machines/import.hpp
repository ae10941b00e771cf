// The requests that the operator can make during an import.
#pragma once

#include "operations/machines/word.hpp"

namespace matriarch::operations {

// A cutover, a rollback after a cutover, and a finish each give the import a new task. This then returns true, and the
// request only means "continue". Throws Failure for a request that the import cannot accept now.
bool give_import_new_task(const Word& word, Turn& turn);

}  // namespace matriarch::operations
