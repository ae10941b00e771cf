// How a program that we run connects to a server. Every user of the machine can read its arguments, so the secrets are
// passed in files.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "postgres/files/temporary_file.hpp"
#include "postgres/formats/conninfo.hpp"
#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

struct HandedConninfo {
  std::string text;                                   // for the arguments
  std::vector<std::string> environment;               // PGPASSFILE, PGSERVICEFILE
  std::vector<std::shared_ptr<TemporaryFile>> files;  // to be kept while the program runs
};

asio::awaitable<model::Result<HandedConninfo>> hand_over(LocalServer& local, Conninfo conninfo);
// For pg_rewind and pg_basebackup, whose sessions are ours: with our options, and without the user's variables.
asio::awaitable<model::Result<HandedConninfo>> hand_to_tool(LocalServer& local, Conninfo conninfo);

}  // namespace matriarch::postgres
