// Runs pg_rewind or pg_basebackup for as long as it makes progress. Neither has a timeout, and TCP detects only a host
// that is gone, not a process or a proxy that has stopped responding.
#pragma once

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

// Sets the state, and clears the error of an earlier failed start, which is no longer what the operator needs to know.
void begin_transfer(LocalServer& local, model::PostgresState state);

// As run_child(), for a program that writes into the data directory. Unless it has succeeded, none of its descendants
// exists afterwards; node().troubles names those that cannot be killed, for as long as this waits for them.
asio::awaitable<model::Result<CommandResult>> run_on_data(LocalServer& local, Command request, MayGoOn may_go_on);

enum class Transfer { kRewind, kCopy };

// As run_on_data(). node().troubles reports the transfer while it is stalled. pg_basebackup has to run with --verbose,
// which prints its phases.
asio::awaitable<model::Result<CommandResult>> run_transfer(LocalServer& local, Transfer what,
                                                           const ports::Source& source, Command request);

// What to say of a tool whose outcome is `timed_out`.
inline constexpr const char* kStalled = "made no progress and was terminated: check the source server and the network";

// Called after a user's replica method (files/local_files.hpp). A failure is only a warning, because the member needs
// its data.
asio::awaitable<void> bring_own_files_back(LocalServer& local);

}  // namespace matriarch::postgres
