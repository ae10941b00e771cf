// Proves that every row is equal on both sides, while applications keep writing.
#pragma once

#include "operations/steps/import/sides.hpp"

namespace matriarch::operations::importing {

struct ComparedRows {
  std::uint64_t tables = 0, rows = 0;
  Words differences;
};

// Each table is read on both sides at the same point in the replication stream.
void compare_rows(Database& database, ComparedRows& so_far);

}  // namespace matriarch::operations::importing
