// Finds out why the server is not running, receives no WAL, or would not start again, from its own messages.
#pragma once

#include <memory>

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

// The descriptor for the stdout and stderr of a server that is about to be started. If it is -1, the server writes
// where we do.
asio::awaitable<std::shared_ptr<system::Fd>> open_server_log(std::shared_ptr<LocalServer> local);
// Replaces the process that copies the running server's log, if that was killed. True if it has.
asio::awaitable<bool> resume_server_log(LocalServer& local);

// For a server that did not start, or exited unexpectedly.
asio::awaitable<void> learn_why_it_ended(std::shared_ptr<LocalServer> local);
// For a standby that runs without a source of WAL.
asio::awaitable<void> learn_why_it_receives_nothing(std::shared_ptr<LocalServer> local);
// Called after a reload: a running server ignores an invalid line in its configuration, but would not start with it.
asio::awaitable<void> learn_what_it_refuses(LocalServer& local, Deadline deadline);
// Takes the error of one of the agent's own queries, and shows it if the server has refused the login.
void note_if_not_let_in(LocalServer& local, const QueryError& error);
// For a server that serves, or receives WAL.
void forget_complaint(LocalServer& local);

}  // namespace matriarch::postgres
