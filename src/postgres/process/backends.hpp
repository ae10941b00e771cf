// Client backends, told from PostgreSQL's own processes by their titles.
#pragma once

#include <sys/types.h>
#include <string>
#include <string_view>
#include <vector>

#include "system/proc.hpp"

namespace matriarch::postgres {

// "postgres: CLUSTER: user db host idle" is one, "postgres: CLUSTER: checkpointer " is not.
bool is_client_backend(std::string_view title);

// The children of a postmaster that its stop waits for, and that others have a hand in.
struct Backend {
  system::ProcessStat process;
  std::string progress;  // changes while a physical sender or the checkpointer gets on
};
struct Backends {
  std::vector<Backend> sessions;  // of clients, and workers that run their code
  std::vector<Backend> senders;
  std::vector<Backend> unnamed;  // their clients have not said yet who they are
  Backend checkpointer;
};
Backends backends_of(pid_t postmaster);

// Tells the WAL receiver to exit. True only if there is none, nor any process that could turn out to be one.
bool dismiss_wal_receiver(pid_t postmaster);

// It ends after the file that it is at (pgarch_ArchiverCopyLoop); its archive_command gets no signal.
void dismiss_archiver(pid_t postmaster);

}  // namespace matriarch::postgres
