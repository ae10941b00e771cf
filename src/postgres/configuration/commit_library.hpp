// The library preload/matriarch_commits. It is added to the command line of each start and named in no file, so that
// its absence cannot keep a server from starting.
#pragma once

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

struct Preload {
  std::string argument;  // the postmaster's last
  std::string variable;  // for its environment
  bool operator==(const Preload&) const = default;
};

// Finds the library, and loads it on trial. Nothing: it is not asked for, or node().library_trouble says why it cannot
// be had.
// REQUIRES: the configuration files are written.
asio::awaitable<std::optional<Preload>> prepare_commit_library(LocalServer& local);

// Logs it, and tells `status`.
void note_library_trouble(LocalServer& local, std::string why);

// Removes it from postmaster.opts, whose command line a `pg_ctl restart` by hand would repeat.
asio::awaitable<void> take_library_out_of_options(std::shared_ptr<LocalServer> local);

}  // namespace matriarch::postgres
