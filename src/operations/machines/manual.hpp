// Describes the state machines in Markdown.
#pragma once

#include <string>

namespace matriarch::operations {

// What `matriarch operation tables` prints.
std::string tables_in_markdown();

}  // namespace matriarch::operations
