// The state that all work on this member's PostgreSQL server shares. It is defined in postgres/site.hpp. Elsewhere a
// site is a data centre, so code refers to it by this name.
#pragma once

namespace matriarch::postgres {

struct Site;
using LocalServer = Site;

}  // namespace matriarch::postgres
