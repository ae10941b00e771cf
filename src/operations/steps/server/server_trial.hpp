// The startup test, run before another server is stopped: tests the binaries, the current files and settings, the
// libraries, and a connection. It runs on an empty cluster, never on data that is kept. Everything throws Failure.
#pragma once

#include "operations/steps/server/private_server.hpp"

namespace matriarch::operations {

class ServerTrial {
 public:
  // `node` must outlive this object, which removes its files. Only one test runs at a time on a member.
  ServerTrial(const Node& node, const fs::path& bin_dir, const std::string& superuser = "postgres");
  ServerTrial(const ServerTrial&) = delete;
  ServerTrial& operator=(const ServerTrial&) = delete;
  ~ServerTrial();

  // Its data directory is created by start(), unless the caller has run initdb there.
  const PrivateServer& server() const { return server_; }
  // Starts the server with the files that the agent would write now. It is left running, with trust authentication. Can
  // be repeated.
  void start();
  // Connects as an unprivileged user for whom ALTER ROLE has applied `setting`, as in "session_preload_libraries =
  // 'x'".
  void log_in(const std::string& setting) const;
  // The value in the files of the last start().
  std::string value_of(const std::string& parameter) const;

  // If true, the server gets the configured memory. While the member's own server runs, there may not be enough for
  // both.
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
