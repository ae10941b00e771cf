// Nobody holds the lease for ever without serving. Starts have their deadline in `starting` and `task_running`,
// promotions in `failed_promotion`.
#pragma once

#include <vector>

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// For the table "situation": they hold with a task and between two.
std::vector<Rule> deadline_duties();
Rule failover_past_holder_verdict();

// For the table "task-running".
Rule overdue_task_verdict();
Rule overdue_repair_verdict();

}  // namespace matriarch::rules
