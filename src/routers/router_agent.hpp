// `generate --follow`: keeps a router's files true, and frees the clients that a change has left stuck.
#pragma once

#include "routers/following.hpp"

namespace matriarch::routers {

// Until somebody ends it. What is wrong is said once; the last good file stays.
[[noreturn]] void follow(Client& client, const Following& what, ClusterMonitor& monitor);

}  // namespace matriarch::routers
