// Whether synchronous_standby_names is in force. A new session shows the names as soon as the postmaster has read them.
// But until the processes that use the names have read them too, commits are acknowledged as before.
#pragma once

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

// Sets node().sync_names_pending. To be called after each status query; `before` is the setting before that query.
asio::awaitable<void> learn_whether_names_are_in_force(std::shared_ptr<LocalServer> local, std::string before,
                                                       Deadline deadline);

// Makes all processes read the setting again, in case it had another value between two status queries.
void have_names_read_again(LocalServer& local);

}  // namespace matriarch::postgres
