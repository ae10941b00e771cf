// Which indexes, stored generated columns, partition keys and CHECK constraints the new version may evaluate
// differently. pg_upgrade carries their results over unchecked. Everything throws Failure.
//
// An object is trusted only if all that it uses is known to be unchanged: its collations, PostgreSQL's own functions
// and contrib extensions as far as the release notes name no change, and other extensions that keep their version. What
// a user-defined function does is not known, so that is never trusted.
#pragma once

#include "operations/steps/upgrade/upgrade.hpp"

namespace matriarch::operations {

BOOST_DEFINE_ENUM_CLASS(StaleKind, kIndex, kGeneratedColumn, kPartitionKey, kCheck)

// Names are as SQL writes them.
struct StaleObject {
  StaleKind kind = StaleKind::kIndex;
  std::string oid, name;
  std::string table, owner;  // the table, and the role that owns it
  std::string expression;    // empty for a plain index or key
  std::string cause;         // a clause for the plan
  std::uint64_t bytes = 0;   // of an index, or else of the table with its partitions
  // An index can be rebuilt, and a CHECK tested, while clients work, unless writes or query results rely on it.
  bool blocks_clients = true;
};
BOOST_DESCRIBE_STRUCT(StaleObject, (), (kind, oid, name, table, owner, expression, cause, bytes, blocks_clients))

// In the session's database, on the old or the new server. `collations` and `extensions` are those that change.
std::vector<StaleObject> stale_objects(Session& session, const Upgrade& upgrade, const Words& collations,
                                       const Words& extensions);

// The columns that store tsvector or tsquery values which the new version may compute differently, and whose expression
// PostgreSQL does not know.
Words stale_text_search_columns(Session& session, const Upgrade& upgrade);

// The collations that the old server's database uses and that change. The default collation is called "default".
Words changed_collations(Session& old_database, Session& new_server);
// The extensions whose version differs on the new server. Contrib extensions are judged by the release notes instead.
Words changed_extensions(Session& old_database, Session& new_server);

}  // namespace matriarch::operations
