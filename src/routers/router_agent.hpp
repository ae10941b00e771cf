// `generate --follow`: keeps a router's files up to date, and disconnects the clients that a change has left stuck.
#pragma once

#include "routers/following.hpp"

namespace matriarch::routers {

// Runs until the process is stopped. Each error is logged once, and the last good file is kept.
[[noreturn]] void follow(Client& client, const Following& what, ClusterMonitor& monitor);

}  // namespace matriarch::routers
