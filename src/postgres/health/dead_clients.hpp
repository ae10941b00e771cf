// Ends the sessions of clients whose hosts have gone silent: matriarch.dead_client_after.
//
// Keep-alives find such a client only while nothing is on its way to it. If the server has sent an answer since, Linux
// repeats that for a quarter of an hour, and the transaction keeps its locks. tcp_user_timeout would shorten that, but
// it also cuts off a living client that pauses while it reads. So the kernel is asked who really answers no more.
#pragma once

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

// In the background, until that setting changes or the instance is gone.
void watch_for_dead_clients(const std::shared_ptr<LocalServer>& local);

}  // namespace matriarch::postgres
