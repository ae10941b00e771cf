// A primary that runs but cannot serve steps down in favour of a member that can (model/fitness.hpp). If all members
// have the same fault, the primary stays.
#pragma once

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// For the holder of the lease: check which members could take over, then step down.
Rule stalled_disk_duty();
Rule stalled_disk_verdict();
// The same while a task occupies the server.
Rule stalled_task_duty();
Rule stalled_task_verdict();

Rule unfit_duty();
Rule unfit_verdict();

Rule lost_packets_duty();
Rule lost_packets_verdict();

// For any member, since a restart fixes the fault.
Rule lost_shared_memory_verdict();
Rule no_processes_verdict();

}  // namespace matriarch::rules
