// The pg_hba rules that a server applies, with all included files. No view shows them: pg_hba_file_rules() parses the
// files again. Its result is in force only while the files are valid, and unchanged since the last reload.
#pragma once

#include <chrono>
#include <filesystem>
#include <optional>
#include <string>

#include "model/hba_rules.hpp"
#include "postgres/connection/connection.hpp"
#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

struct ServerHba {
  bool takes_tls = false;
  bool guards_pools = false;  // the matriarch_commits module is loaded
  model::HbaLines lines;      // of the files, without secrets, and without those that can match no connection
  std::string doubt;          // why other rules may be in force; empty: these are
};

// On the agent's session.
asio::awaitable<QueryResult<ServerHba>> read_server_hba(LocalServer& local);
// On a connection of its own.
asio::awaitable<QueryResult<ServerHba>> read_server_hba(Conninfo conninfo, FileThreads& files, Deadline deadline);

// Returns one that has changed after `loaded_at`, among `hba_file` and the files and directories that it names.
// Blocking.
std::optional<std::filesystem::path> hba_file_changed_since(const std::filesystem::path& hba_file,
                                                            std::chrono::system_clock::time_point loaded_at);

}  // namespace matriarch::postgres
