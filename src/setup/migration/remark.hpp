// One line of `migrate check`.
#pragma once

#include <string>
#include <vector>

namespace matriarch::setup {

struct Remark {
  // A note only informs the user. An obstacle stops the migration.
  enum class Weight { kFact, kNote, kObstacle };

  std::string topic;  // "unit", "logins"
  Weight weight = Weight::kFact;
  std::string text;
};
using Remarks = std::vector<Remark>;

}  // namespace matriarch::setup
