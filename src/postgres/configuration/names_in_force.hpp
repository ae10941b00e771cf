// Whether synchronous_standby_names is in force. A new session shows the names as soon as the postmaster has read them;
// until the processes that go by them have done so too, commits are confirmed as before.
#pragma once

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

// Sets node().sync_names_pending. To be called after each status query; `before` is the setting before that query.
asio::awaitable<void> learn_whether_names_are_in_force(std::shared_ptr<LocalServer> local, std::string before,
                                                       Deadline deadline);

// Has all processes read the setting again, for when it may have had another value between two status queries.
void have_names_read_again(LocalServer& local);

}  // namespace matriarch::postgres
