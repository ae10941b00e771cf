#include "checks/rows/rows.hpp"

namespace matriarch::checks {

const std::vector<Check>& all_checks() {
  static const std::vector<Check> table = [] {
    std::vector<Check> rows;
    for (const auto part : kParts) {
      for (Check& row : part()) rows.push_back(std::move(row));
    }
    return rows;
  }();
  return table;
}

}  // namespace matriarch::checks
