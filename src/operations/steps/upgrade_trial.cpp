#include "operations/steps/upgrade_trial.hpp"

#include <fstream>

#include "operations/steps/session.hpp"
#include "postgres/formats/text.hpp"

namespace matriarch::operations {
namespace {

// The agent writes it for PostgreSQL 12, and its successor for later versions.
constexpr std::string_view kTranslatedParameter = "wal_keep_segments";

// A dump creates each extension in its newest version. pg_upgrade keeps the present one, which the site's views may
// need.
void keep_versions_of_extensions(const Upgrade& upgrade, const PrivateServer& trial, const fs::path& dump,
                                 const fs::path& to) {
  const auto offered = ask(trial.login(), "SELECT name, version FROM pg_available_extension_versions");
  std::map<std::string, Texts> versions;  // by the line that begins a database, and that of the statement
  for (const std::string& database : upgrade.node.databases()) {
    Texts& of_database = versions[fmt::format("-- Database \"{}\" dump", database)];
    for (const Words& row : ask(upgrade.node.login(database), R"(
SELECT extname, extversion, format('CREATE EXTENSION IF NOT EXISTS %I WITH SCHEMA %s;', extname, extnamespace::regnamespace)
FROM pg_extension)")) {
      if (std::ranges::count(offered, Words{row[0], row[1]}) > 0) of_database[row[2]] = row[1];
    }
  }
  std::ifstream lines(dump);
  std::ofstream changed(to);
  Texts here;
  for (std::string line; std::getline(lines, line); changed << line << '\n') {
    if (versions.contains(line)) here = versions.at(line);
    if (here.contains(line)) line.insert(line.size() - 1, " VERSION " + sql_literal(here.at(line)));
  }
  if (!changed.flush()) throw Failed("cannot write " + to.string());
}

}  // namespace

void try_parameters(const Upgrade& upgrade, const PrivateServer& trial) {
  json::object files;
  for (const Words& row :
       ask(upgrade.node.login(), "SELECT name, sourcefile FROM pg_file_settings WHERE name !~ '\\.'")) {
    if (row[0] != kTranslatedParameter || !fs::equivalent(row[1], upgrade.config_file())) files[row[0]] = row[1];
  }
  refuse_for(column_of(
      ask(trial.login(),
          fmt::format("SELECT format('PostgreSQL {} has no parameter %s, which stands in %s: remove it where it is "
                      "configured', key, value) FROM json_each_text({}) WHERE current_setting(key, true) IS NULL",
                      upgrade.to, sql_literal(json::serialize(files))))));
}

void try_extensions(const Upgrade& upgrade, const PrivateServer& trial) {
  const Words available = column_of(ask(trial.login(), "SELECT name FROM pg_available_extensions"));
  Words reasons;
  for (const std::string& database : upgrade.node.databases()) {
    for (const std::string& name : column_of(ask(upgrade.node.login(database), "SELECT extname FROM pg_extension"))) {
      if (std::ranges::count(available, name) == 0)
        reasons.push_back(
            fmt::format("PostgreSQL {} lacks the extension {} of the database {}: install its package, or drop it",
                        upgrade.to, name, database));
    }
  }
  refuse_for(reasons);
}

std::string why_schema_is_not_tried(const Upgrade& upgrade) {
  for (const std::string& database : upgrade.node.databases()) {
    const Words row = ask(upgrade.node.login(database), R"(
SELECT needed > current_setting('max_locks_per_transaction')::int, needed + 64
FROM (SELECT count(*) / (current_setting('max_connections')::int + current_setting('max_prepared_transactions')::int)
  FROM pg_class WHERE relkind IN ('r', 'p') AND oid >= 16384) locks (needed))")
                          .at(0);
    if (row[0] == "t")
      return fmt::format(
          "the schema was not tried: a dump of {} could use up the server's locks, and fail your clients' statements. "
          "pg_upgrade may fail for the same reason, and the upgrade then goes back: raise max_locks_per_transaction to "
          "{}",
          database, row[1]);
  }
  return {};
}

// pg_upgrade --check restores nothing: a view on a catalog that has changed would fail only when all is stopped.
void try_schema(const Upgrade& upgrade, const PrivateServer& trial) {
  const fs::path dump = trial.data.parent_path() / "dump.sql", schema = trial.data.parent_path() / "schema.sql";
  run({upgrade.new_bin / "pg_dumpall", "--schema-only", "--no-tablespaces", "--no-subscriptions", "--no-role-passwords",
       "--no-sync", "--lock-wait-timeout=60s", "-f", dump},
      {.environment = upgrade.node.environment()});
  keep_versions_of_extensions(upgrade, trial, dump, schema);
  Words reasons;
  const auto note = [&](std::string_view line) {
    const auto error = line.find("ERROR:");
    if (error != std::string_view::npos && !line.ends_with("already exists") && reasons.size() < 10)
      reasons.push_back(
          fmt::format("the schema does not load: {}; install the newest minor version, or change that object",
                      postgres::trim(line.substr(error + 6))));
  };
  run({upgrade.new_bin / "psql", "-Xq", "-h", trial.home, "-p", "5432", "-U", trial.user, "-d", "postgres", "-f",
       schema},
      {.environment = {"PGOPTIONS=" + trial.login().at("options")}, .on_error_line = note});
  reasons.erase(std::unique(reasons.begin(), reasons.end()), reasons.end());
  refuse_for(reasons);
}

Words extensions_without_update(const Upgrade& upgrade, const PrivateServer& trial) {
  Words stuck;
  for (const std::string& database : upgrade.node.databases()) {
    for (const Words& extension : ask(upgrade.node.login(database), "SELECT extname, extversion FROM pg_extension")) {
      for (const std::string& version :
           column_of(ask(trial.login(), fmt::format("SELECT default_version FROM pg_available_extensions WHERE name = "
                                                    "{0} AND default_version <> {1} AND NOT EXISTS "
                                                    "(SELECT FROM pg_extension_update_paths({0}) WHERE source = {1} "
                                                    "AND target = default_version AND path IS NOT NULL)",
                                                    sql_literal(extension[0]), sql_literal(extension[1])))))
        stuck.push_back(
            fmt::format("the extension {} of the database {} has no update from {} to {}, and may not work until it is "
                        "created anew",
                        extension[0], database, extension[1], version));
    }
  }
  return stuck;
}

void try_libraries_of_sessions(const Upgrade& upgrade, const ServerTrial& trial) {
  for (const std::string& setting : column_of(ask(upgrade.node.login(), R"(
SELECT DISTINCT format('%I = %s', split_part(setting, '=', 1), (SELECT string_agg(quote_literal(btrim(name, ' "')), ', ')
  FROM unnest(string_to_array(substr(setting, strpos(setting, '=') + 1), ',')) name))
FROM pg_db_role_setting, unnest(setconfig) setting WHERE setting ~ '^(session|local)_preload_libraries=(?!("")?$)')")))
    trial.log_in(setting);
}

}  // namespace matriarch::operations
