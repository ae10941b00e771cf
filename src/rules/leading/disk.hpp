// A disk that writes nothing any more, or has no room: as much an illness as a dead server, though the server lives.
#pragma once

#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// For the holder of the lease: ask who could take over, then give way.
Rule stalled_disk_duty();
Rule stalled_disk_verdict();
// The same while a task occupies the server.
Rule stalled_task_duty();
Rule stalled_task_verdict();

Rule unfit_duty();
Rule unfit_verdict();

}  // namespace matriarch::rules
