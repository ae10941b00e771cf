// restore --table: finds the recovery target, prompts if there is a choice, and has the primary restore the table.
#pragma once

#include "ctl/console.hpp"
#include "operations/model/table_steps.hpp"

namespace matriarch::ctl {

struct TableRequest {
  operations::TableOrder order;  // its `aim` holds the recovery target that the operator gave
  bool has_moment = false;       // otherwise the target is searched for in the WAL
  std::string since = {};
  bool may_ask = true;
};

// Returns the exit code. Throws Failure.
int restore_one_table(Context& context, Console& console, TableRequest request);

}  // namespace matriarch::ctl
