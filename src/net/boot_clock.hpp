// A clock that keeps running while this machine is suspended, as a server's timeouts do. steady_clock stops then.
#pragma once

#include "system/clock.hpp"

namespace matriarch::net {

using system::boot_time;

}  // namespace matriarch::net
