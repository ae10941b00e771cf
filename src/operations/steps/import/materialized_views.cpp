#include "operations/steps/import/materialized_views.hpp"

namespace matriarch::operations::importing {
namespace {

constexpr const char* kNotPopulated = "55000";

// These replace our usual options, because a view's rows may depend on the database's time zone, search_path and other
// settings.
constexpr const char* kOptionsOfRefresh =
    "-c client_encoding=UTF8 -c standard_conforming_strings=on -c role=none -c default_transaction_read_only=off "
    "-c statement_timeout=0 -c lock_timeout=0 -c synchronous_commit=on";

// A name with a dot may be a custom setting of the user's. Settings for one database come last, and so take precedence.
constexpr std::string_view kSettingsOfOwner = R"(
SELECT format('SELECT pg_catalog.set_config(%L, %L, true); ', key, substr(entry, strpos(entry, '=') + 1))
FROM pg_db_role_setting, unnest(setconfig) entry, split_part(entry, '=', 1) key LEFT JOIN pg_settings ON lower(name) = lower(key)
WHERE setrole = (SELECT relowner FROM pg_class WHERE oid = {}::regclass)
  AND setdatabase IN (0, (SELECT oid FROM pg_database WHERE datname = current_database()))
  AND (context = 'user' AND name !~ 'timeout|transaction|encoding|conforming|synchronous|libraries'
    OR name IS NULL AND key LIKE '%.%') ORDER BY setdatabase)";

// All views are emptied first. A view that reads another, perhaps through a function, then fails until the other has
// been refreshed.
void compute_views(Database& database, Words views) {
  if (views.empty()) return;
  Session& closed = database.closed();
  for (const std::string& view : views)
    closed.ask(fmt::format("{}REFRESH MATERIALIZED VIEW {} WITH NO DATA", database.claim(), view));
  Login login = database.sides.login(other(database.sides.order.open), database.name);
  login["options"] = kOptionsOfRefresh;
  if (database.sides.is_superuser(other(database.sides.order.open)))
    login["options"] += " -c session_replication_role=replica";
  Session session(login);
  while (!views.empty()) {
    std::string failure;
    const auto is_refreshed = [&](const std::string& view) {
      tell_progress(fmt::format("{}: refreshing {}", database.name, view));
      const Words settings = closed.ask_column(fmt::format(kSettingsOfOwner, sql_literal(view)));
      try {
        session.ask(fmt::format("{}REFRESH MATERIALIZED VIEW {}", fmt::join(settings, ""), view), kLongestStep);
        return true;
      } catch (const QueryFailed& refusal) {
        failure = fmt::format("{}: could not refresh {}: {}", database.name, view, refusal.what());
        if (refusal.sqlstate != kNotPopulated) throw Failure(failure);
        return false;
      }
    };
    if (std::erase_if(views, is_refreshed) == 0) throw Failure(failure);
  }
}

Words views_that(bool have_rows, Session& session) {
  return session.ask_column(fmt::format(
      "SELECT oid::regclass FROM pg_class WHERE relkind = 'm' AND relispopulated = {} ORDER BY oid", have_rows));
}

}  // namespace

void refresh_materialized_views(Database& database) {
  compute_views(database, views_that(true, database.open()));
}

void fill_materialized_views(Database& database) {
  compute_views(database, views_that(false, database.closed()));
}

}  // namespace matriarch::operations::importing
