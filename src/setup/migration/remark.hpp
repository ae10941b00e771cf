// One line of `migrate check`.
#pragma once

#include <string>
#include <vector>

namespace matriarch::setup {

struct Remark {
  // A note is for the operator to read. An obstacle stops the move.
  enum class Weight { kFact, kNote, kObstacle };

  std::string topic;  // "unit", "logins"
  Weight weight = Weight::kFact;
  std::string text;
};
using Remarks = std::vector<Remark>;

}  // namespace matriarch::setup
