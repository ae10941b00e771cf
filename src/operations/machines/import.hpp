// What the operator can ask of an import that has begun.
#pragma once

#include "operations/machines/word.hpp"

namespace matriarch::operations {

// A cut, a rollback after a cut and a finish each give the import another task. Returns true then, and the request
// means no more than that it goes on. Throws Failure for one that it cannot take now.
bool give_import_new_task(const Word& word, Turn& turn);

}  // namespace matriarch::operations
