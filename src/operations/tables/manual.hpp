// The tables, for the manual.
#pragma once

#include <string>

namespace matriarch::operations {

// docs/reference/operation-tables.md
std::string tables_in_markdown();

}  // namespace matriarch::operations
