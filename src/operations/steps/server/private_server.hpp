// A server with a configuration of its own, which only PostgreSQL's user on this host can reach.
#pragma once

#include "operations/steps/server/stopping.hpp"

namespace matriarch::operations {

struct PrivateServer {
  fs::path bin_dir, data;
  fs::path home;  // for its socket, configuration and log
  std::string user;

  Login login(const std::string& database = "template1") const;
  std::string psql_command() const;
  // Writes a postgresql.conf with these settings, and returns its path.
  fs::path configure(Texts settings) const;
  // Starts the server, and returns its pidfd at once. These settings override ALTER SYSTEM.
  system::Fd launch(Texts settings, const Words& environment = {}) const;
  // The same, but returns when the server accepts connections.
  void start(Texts settings, model::Milliseconds limit = kLongestStep) const;
  std::string end_of_log() const;
  void stop(const std::string& mode = "fast") const { stop_server(bin_dir, data, mode); }
};

// Creates an empty cluster whose own pg_hba.conf rejects everyone, without syncing it to disk.
void run_initdb(const fs::path& bin_dir, const fs::path& data, const Words& options = {}, const Running& how = {});
// The settings under which a server of that version does no background work.
Texts silence_of(const std::string& version);
// With large WAL files, a server does not start on its defaults. These are the settings that initdb would write.
Texts room_for_wal_files_of(const fs::path& bin_dir, const fs::path& data);
// Whether the child exits within that time. If so, it is reaped.
bool has_ended(const system::Fd& child, model::Milliseconds within);

}  // namespace matriarch::operations
