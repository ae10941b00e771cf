#include "checks/rows/rows.hpp"

namespace matriarch::checks {

std::vector<Check> history_rows() {
  return {
      {"history_not_kept",
       Verdict::kWarn,
       "each member's last write of its events and configuration history",
       "A member will forget what happened when its agent ends.",
       {"on {member}: let the service's user write to that directory",
        "or name another in matriarch.history_dir, and restart the service"},
       by_probe("history_not_kept")},
  };
}

}  // namespace matriarch::checks
