// restore --table: finds the moment, asks where there is a choice, and has the primary bring the table back.
#pragma once

#include "ctl/console.hpp"
#include "operations/model/table_steps.hpp"

namespace matriarch::ctl {

struct TableRequest {
  operations::TableOrder order;  // its aim has the target as the operator has given it
  bool has_moment = false;       // otherwise it is searched for
  std::string since = {};
  bool may_ask = true;
};

// Returns the exit code. Throws Failure.
int restore_one_table(Context& context, Console& console, TableRequest request);

}  // namespace matriarch::ctl
