// Ends the sessions of clients whose hosts have become unreachable: matriarch.dead_client_after.
//
// Keep-alives detect such a client only while no data is on its way to it. If the server has sent a reply since, Linux
// retransmits it for a quarter of an hour, and the transaction keeps its locks. tcp_user_timeout would shorten that,
// but it also disconnects a live client that pauses while reading. So the kernel is asked which peers really no longer
// respond.
#pragma once

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

// In the background, until that setting changes or the instance is gone.
void watch_for_dead_clients(const std::shared_ptr<LocalServer>& local);

}  // namespace matriarch::postgres
