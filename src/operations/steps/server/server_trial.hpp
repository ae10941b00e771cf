// The trial of a server before another is stopped for it: its programs, today's files and settings, its libraries,
// and a login. It runs on an empty cluster, never on data that is kept. Everything throws Failure.
#pragma once

#include "operations/steps/server/private_server.hpp"

namespace matriarch::operations {

class ServerTrial {
 public:
  // `node` outlives it. One runs at a time on a member; its files go with this object.
  ServerTrial(const Node& node, const fs::path& bin_dir, const std::string& superuser = "postgres");
  ServerTrial(const ServerTrial&) = delete;
  ServerTrial& operator=(const ServerTrial&) = delete;
  ~ServerTrial();

  // Its data is made by start(), unless the caller has run initdb there.
  const PrivateServer& server() const { return server_; }
  // Starts it with the files that the agent would write now. It is left running, and trusts us. Can be repeated.
  void start();
  // Logs in as a user without rights, for whom ALTER ROLE has set that, as in "session_preload_libraries = 'x'".
  void log_in(const std::string& setting) const;
  // As the files of the last start() have it.
  std::string value_of(const std::string& parameter) const;

  // It gets the memory that the files ask for. Beside the member's own server there may not be enough for both.
  bool has_host_to_itself = false;

 private:
  void clear() const;
  void write_configuration() const;
  void require_paths() const;

  const Node& node_;
  system::Fd lock_;
  PrivateServer server_;
};

}  // namespace matriarch::operations
