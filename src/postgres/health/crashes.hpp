// When one of its processes crashes, a postmaster ends all sessions and reinitializes, often within a second. The only
// traces are its log, and new processes.
#pragma once

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

// Called after a status query: a server whose checkpointer has changed has crashed.
asio::awaitable<void> look_for_crash(LocalServer& local, Deadline deadline);

// Counts one in node().crashes.
void note_crash(LocalServer& local);

// For people. Empty: there were fewer than three in the last ten minutes.
std::string repeated_crashes(const LocalServer& local);

}  // namespace matriarch::postgres
