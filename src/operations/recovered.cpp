#include "operations/recovered.hpp"

#include "operations/session.hpp"
#include "postgres/users.hpp"

namespace matriarch::operations {
namespace {

// Without those whose DROP was interrupted.
Words databases_of(const PrivateServer& server) {
  return column_of(ask(server.login(), "SELECT datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2"));
}

}  // namespace

void require_locales(const PrivateServer& server) {
  for (const std::string& database : databases_of(server)) {
    const std::string failure = failure_of([&] { ask(server.login(database), "SELECT"); });
    // Whatever else one database may have, it must not keep the others from being recovered.
    if (failure.find("locale") != std::string::npos)
      throw Failed(fmt::format("this host lacks the locale of the database {}: {}", database, failure));
  }
}

void make_own_roles(const Node& node, const PrivateServer& server) {
  const model::PostgresSettings& own = node.settings.postgresql;
  // pg_rewind's rights are those of one database.
  Session session(
      server.login(std::ranges::count(databases_of(server), own.database) > 0 ? own.database : "template1"));
  const auto deadline = postgres::deadline_in(std::chrono::minutes(1));
  if (!own.superuser.username.empty())
    session.await(postgres::make_role(session.connection(), own.superuser, "SUPERUSER", deadline));
  if (!own.replication.username.empty()) session.await(postgres::make_other_users(session.connection(), own, deadline));
}

std::string disable_subscriptions(const PrivateServer& server) {
  Words names;
  for (const Words& row : ask(server.login(), R"(
SELECT datname, quote_ident(subname) FROM pg_subscription JOIN pg_database ON subdbid = pg_database.oid
WHERE datallowconn AND datconnlimit <> -2 ORDER BY 1, 2)")) {
    ask(server.login(row[0]), fmt::format("ALTER SUBSCRIPTION {} DISABLE", row[1]));
    names.push_back(fmt::format("{} in {}", row[1], row[0]));
  }
  if (names.empty()) return {};
  return fmt::format(
      "these subscriptions are disabled: {}. Their publishers do not send again what had arrived after the target: "
      "copy their tables anew, or ENABLE them if nothing had",
      fmt::join(names, ", "));
}

// Without the table's trigger, which needs the library.
void deactivate_cron_jobs(const PrivateServer& server) {
  for (const std::string& database : databases_of(server)) {
    if (!ask(server.login(database), "SELECT FROM pg_extension WHERE extname = 'pg_cron'").empty())
      ask(server.login(database), "SET session_replication_role = replica; UPDATE cron.job SET active = false");
  }
}

}  // namespace matriarch::operations
