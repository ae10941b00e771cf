// The postmaster as a process: recognised, watched, signalled.
#pragma once

#include "postgres/site.hpp"

namespace matriarch::postgres {

// Watches this process from now on: its end and its file. Becomes `running` when the server accepts connections, with
// everything that follows (callback, events), whoever waits.
model::Result<void, std::string> follow_postmaster(const std::shared_ptr<Site>& site, ProcessId process);

// The postmaster that DATA/postmaster.pid names, if it lives and is really ours. `stale` gets the number in the file if it is
// free, or that of another process or a zombie.
struct Found {
  std::optional<ProcessId> postmaster;
  std::optional<pid_t> stale;
  PostmasterFile file;
};
Found find_postmaster(const std::string& data_directory, const std::string& program);
asio::awaitable<Found> look_for_postmaster(Site& site);

// For the environment of every program that may start a server: PostgreSQL takes postmaster.pid for that of a living server as long as
// any process has the number, a zombie too, but for the one in this variable (miscinit.c, CreateLockFile).
std::vector<std::string> environment_despite(const Found& found);

// False when it had ended already.
model::Result<bool, std::string> signal_postmaster(Site& site, int signal);
// False at the deadline.
asio::awaitable<bool> await_end(Site& site, Deadline deadline);

}  // namespace matriarch::postgres
