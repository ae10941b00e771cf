// No member holds the lease forever without serving. Starts have their deadline in `starting` and `task_running`, and
// promotions in `failed_promotion`.
#pragma once

#include <vector>

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// For the table "situation", because these rules apply both during a task and between tasks.
std::vector<Rule> deadline_duties();
Rule failover_past_holder_verdict();

// For the table "task-running".
Rule overdue_task_verdict();
Rule overdue_repair_verdict();

}  // namespace matriarch::rules
