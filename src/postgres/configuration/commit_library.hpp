// preload/matriarch_commits: added at each start, and named nowhere else, so that its absence can stop no server.
#pragma once

#include "postgres/site.hpp"

namespace matriarch::postgres {

struct Preload {
  std::string argument;  // the postmaster's last
  std::string variable;  // for its environment
};

// After a trial load. Nothing: it is not asked for, or node().library_trouble says why it cannot be had.
// REQUIRES: the configuration files are written.
asio::awaitable<std::optional<Preload>> prepare_commit_library(Site& site);

// Logs it, and tells `status`.
void note_library_trouble(Site& site, std::string why);

// `pg_ctl restart` would repeat the command line that the postmaster has written to postmaster.opts.
asio::awaitable<void> take_library_out_of_options(std::shared_ptr<Site> site);

}  // namespace matriarch::postgres
