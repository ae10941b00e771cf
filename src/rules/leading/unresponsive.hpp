// A primary that runs and takes no connection: a postmaster that is stopped, or stuck.
#pragma once

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// Sees to it that the time is looked at again.
Rule unresponsive_duty();
// Kills it; the lock stays until it is settled who leads. A slow answer to a status query is no reason: only new connections count.
Rule unresponsive_verdict();

}  // namespace matriarch::rules
