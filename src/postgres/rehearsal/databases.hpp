// What the databases need of this host: libraries, extensions, and the collations that their indexes were sorted by.
#pragma once

#include "postgres/formats/probe.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

struct DatabaseNeeds {
  std::set<std::string> libraries, extensions;
  std::map<std::string, std::string> unrecorded_collations;  // before version 15: its locale -> the version here
  ProbeFindings collations;
  std::optional<ProbeFinding> not_seen;
  Deadline visited_at{};
  std::string refused_under;  // the access stamp, if the agent may not enter
};
using Databases = std::map<std::string, DatabaseNeeds>;

// Each costs a login. So it visits the new ones, for some seconds at most, and of the others a few in turn.
asio::awaitable<QueryResult<void>> visit_databases(Site& site, Connection& connection, Databases& databases);

// A new login of the agent, which sees the site's default_transaction_read_only.
Conninfo rehearsal_conninfo(const Site& site);

}  // namespace matriarch::postgres
