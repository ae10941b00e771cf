// What the catalogs of one database tell about an import: a table of queries, each with its sentence.
#pragma once

#include "operations/steps/import/sides.hpp"

namespace matriarch::operations::importing {

enum class Topic : std::uint8_t {
  kObstacle,
  kObstacleOfStart,  // afterwards the import has such things itself
  kLoss,
  kChange,  // of the source
  kNote,
};

// Adds a line for each query of that topic that finds something, with all the names.
void add_findings(Database& database, Side side, Topic topic, Words& lines);

}  // namespace matriarch::operations::importing
