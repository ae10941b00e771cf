// PostgreSQL replaces a lock file whose process is gone. It refuses one that is empty or garbled, as a crash can leave
// it, and one whose pid now belongs to another process (miscinit.c, CreateLockFile).
#pragma once

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

// Removes such files: postmaster.pid, and the locks of our port in `socket_directories` (as unix_socket_directories
// lists them). Fails, and reports that in node().troubles, when a server may be using one.
asio::awaitable<Outcome> clear_lock_files(LocalServer& local, std::string socket_directories);
// With the directories that our own settings name.
asio::awaitable<Outcome> clear_lock_files(LocalServer& local);

}  // namespace matriarch::postgres
