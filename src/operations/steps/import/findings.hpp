// What the catalogs of one database mean for an import: a list of queries, each with its message.
#pragma once

#include "operations/steps/import/sides.hpp"

namespace matriarch::operations::importing {

enum class Topic : std::uint8_t {
  kObstacle,
  kObstacleOfStart,  // checked only at the start: later the import has such objects itself
  kLoss,
  kChange,  // to the source
  kNote,
};

// Adds a line for each query of the topic that returns rows, listing all the names found.
void add_findings(Database& database, Side side, Topic topic, Words& lines);

}  // namespace matriarch::operations::importing
