// The matriarch_commits module (preload/). It is added to the command line of each start and named in no file, so that
// its absence cannot keep a server from starting.
#pragma once

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

struct Preload {
  std::string argument;  // the postmaster's last argument
  std::string variable;  // for its environment
  bool operator==(const Preload&) const = default;
};

// Finds the module, and tests that it loads. Nothing: it is not enabled, or node().library_trouble says why it is
// unavailable.
// REQUIRES: the configuration files are written.
asio::awaitable<std::optional<Preload>> prepare_commit_library(LocalServer& local);

// Logs the reason, and reports it to `status`.
void note_library_trouble(LocalServer& local, std::string why);

// Removes the module from postmaster.opts, whose command line a manual `pg_ctl restart` would repeat.
asio::awaitable<void> take_library_out_of_options(std::shared_ptr<LocalServer> local);

}  // namespace matriarch::postgres
