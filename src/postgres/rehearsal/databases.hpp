// What only a connection to each database shows: its libraries and extensions, the collations that its indexes were
// sorted by, and the tables that its subscriptions still lack.
#pragma once

#include <chrono>
#include <map>
#include <string>

#include "postgres/local_server.hpp"
#include "postgres/rehearsal/trial.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

struct TableCopies {
  std::string first_table;
  std::string tables_left;  // how many
  bool has_worker = false;
  std::chrono::steady_clock::time_point unchanged_since{};
};

using CopiesBySubscription = std::map<std::string, TableCopies>;

struct DatabaseNeeds {
  std::set<std::string> libraries, extensions;
  std::set<std::string> locales;  // of the C library, that its columns and indexes are sorted by
  // The version on this host, by locale: of ICU's collations, and before version 15 of the default collation.
  std::map<std::string, std::string> compared_collations;
  ProbeFindings collations, missing_tables;
  CopiesBySubscription copies;
  std::optional<ProbeFinding> not_seen;
  std::string closed_by;  // why no session can connect to it on this host
  int times_closed = 0;   // up to 2
  Deadline visited_at{};
  std::string refused_under;  // the access stamp, if the agent may not connect
};
using Databases = std::map<std::string, DatabaseNeeds>;

// Updates `databases`. Each visit costs a connection, so one call visits the new databases and a few of the others in
// turn, for a few seconds at most.
asio::awaitable<QueryResult<void>> visit_databases(LocalServer& local, Connection& connection, Databases& databases);

// Whether a database has failed to open for the first time.
bool awaits_second_look(const Databases& databases);

// For a new connection of the agent, which sees the user's default_transaction_read_only.
Conninfo rehearsal_conninfo(const LocalServer& local);

}  // namespace matriarch::postgres
