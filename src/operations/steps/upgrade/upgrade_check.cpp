// Everything about an upgrade that can be tested while the cluster is online. Each check throws Failure with the
// remedy.
#include <fstream>

#include "host/packages.hpp"
#include "operations/steps/backup/backup_tool.hpp"
#include "operations/steps/places.hpp"
#include "operations/steps/server/private_server.hpp"
#include "operations/steps/server/server_trial.hpp"
#include "operations/steps/steps.hpp"
#include "operations/steps/upgrade/pg_upgrade.hpp"
#include "operations/steps/upgrade/stale_repair.hpp"
#include "operations/steps/upgrade/upgrade.hpp"
#include "operations/steps/upgrade/upgrade_files.hpp"
#include "operations/steps/upgrade/upgrade_replication.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/formats/version.hpp"
#include "system/fd.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

// ---- tests on a running, empty cluster of the new version ----

// The agent writes this parameter for PostgreSQL 12, and its successor for later versions.
constexpr std::string_view kTranslatedParameter = "wal_keep_segments";

// A dump creates each extension in its newest version. pg_upgrade keeps the current one, which the user's views may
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
  if (!changed.flush()) throw Failure("could not write " + to.string());
}

void try_parameters(const Upgrade& upgrade, const PrivateServer& trial) {
  json::object files;
  for (const Words& row :
       ask(upgrade.node.login(), "SELECT name, sourcefile FROM pg_file_settings WHERE name !~ '\\.'")) {
    if (row[0] != kTranslatedParameter || !fs::equivalent(row[1], upgrade.config_file())) files[row[0]] = row[1];
  }
  refuse_for(ask_column(
      trial.login(),
      fmt::format("SELECT format('PostgreSQL {} has no parameter %s, which is set in %s: remove it where it is "
                  "configured', key, value) FROM json_each_text({}) WHERE current_setting(key, true) IS NULL",
                  upgrade.to, sql_literal(json::serialize(files)))));
}

void try_extensions(const Upgrade& upgrade, const PrivateServer& trial) {
  const Words available = ask_column(trial.login(), "SELECT name FROM pg_available_extensions");
  Words reasons;
  for (const std::string& database : upgrade.node.databases()) {
    for (const std::string& name : ask_column(upgrade.node.login(database), "SELECT extname FROM pg_extension")) {
      if (!has(available, name))
        reasons.push_back(
            fmt::format("PostgreSQL {} does not have extension {}, which database {} uses: install its package, or "
                        "drop the extension",
                        upgrade.to, name, database));
    }
  }
  refuse_for(reasons);
}

// Empty if the schema can be dumped without disturbing the live server.
std::string why_schema_is_not_tried(const Upgrade& upgrade) {
  for (const std::string& database : upgrade.node.databases()) {
    const Words row = ask(upgrade.node.login(database), R"(
SELECT needed > current_setting('max_locks_per_transaction')::int, needed + 64
FROM (SELECT count(*) / (current_setting('max_connections')::int + current_setting('max_prepared_transactions')::int)
  FROM pg_class WHERE relkind IN ('r', 'p') AND oid >= 16384) locks (needed))")
                          .at(0);
    if (row[0] == "t")
      return fmt::format(
          "the schema was not tested: a dump of {} could exhaust the server's locks, and make your clients' statements "
          "fail. pg_upgrade may fail for the same reason, which rolls the upgrade back: raise "
          "max_locks_per_transaction to {}",
          database, row[1]);
  }
  return {};
}

// pg_upgrade --check restores nothing, so a view on a changed catalog would fail only during the downtime.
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
          fmt::format("the schema cannot be loaded into the new version: {}; install its newest minor release, or "
                      "change that object",
                      postgres::trim(line.substr(error + 6))));
  };
  run({upgrade.new_bin / "psql", "-Xq", "-h", trial.home, "-p", "5432", "-U", trial.user, "-d", "postgres", "-f",
       schema},
      {.environment = {"PGOPTIONS=" + trial.login().at("options")}, .on_error_line = note});
  reasons.erase(std::unique(reasons.begin(), reasons.end()), reasons.end());
  refuse_for(reasons);
}

// A sentence for each extension that would stay at its old version.
Words extensions_without_update(const Upgrade& upgrade, const PrivateServer& trial) {
  Words stuck;
  for (const std::string& database : upgrade.node.databases()) {
    for (const Words& extension : ask(upgrade.node.login(database), "SELECT extname, extversion FROM pg_extension")) {
      for (const std::string& version :
           ask_column(trial.login(), fmt::format("SELECT default_version FROM pg_available_extensions WHERE name = "
                                                 "{0} AND default_version <> {1} AND NOT EXISTS "
                                                 "(SELECT FROM pg_extension_update_paths({0}) WHERE source = {1} "
                                                 "AND target = default_version AND path IS NOT NULL)",
                                                 sql_literal(extension[0]), sql_literal(extension[1]))))
        stuck.push_back(fmt::format(
            "extension {} in database {} has no update path from {} to {}, and may not work until it is recreated",
            extension[0], database, extension[1], version));
    }
  }
  return stuck;
}

// Loads, one by one, the libraries that ALTER DATABASE and ALTER ROLE preload. REQUIRES: the trial was started.
void try_libraries_of_sessions(const Upgrade& upgrade, const ServerTrial& trial) {
  for (const std::string& setting : ask_column(upgrade.node.login(), R"(
SELECT DISTINCT format('%I = %s', split_part(setting, '=', 1), (SELECT string_agg(quote_literal(btrim(name, ' "')), ', ')
  FROM unnest(string_to_array(substr(setting, strpos(setting, '=') + 1), ',')) name))
FROM pg_db_role_setting, unnest(setconfig) setting WHERE setting ~ '^(session|local)_preload_libraries=(?!("")?$)')"))
    trial.log_in(setting);
}

// pg_upgrade reads a non-ASCII name in the encoding of its database, and creates it in that of template1.
void check_names_of_databases(const Node& node) {
  refuse_for(ask_column(node.login(), R"(
SELECT format('pg_upgrade would garble the name of database %s, whose encoding is %s: rename it to ASCII for the upgrade',
  datname, pg_encoding_to_char(encoding)) FROM pg_database
WHERE datname ~ '[^ -~]' AND encoding <> 0 AND (SELECT encoding FROM pg_database WHERE datname = 'template0') NOT IN (0, encoding))"));
}

// ---- the host ----

void check_programs(const Upgrade& upgrade) {
  if (!fs::exists(upgrade.new_bin / "pg_upgrade"))
    throw Failure(fmt::format("{} has no pg_upgrade: {}, or specify its binaries with --bin-dir",
                              upgrade.new_bin.string(), host::how_to_install(std::stoi(upgrade.to))));
  const int version =
      postgres::parse_version_output(run({upgrade.new_bin / "postgres", "--version"})).value_or(0) / 10000;
  if (std::to_string(version) != upgrade.to)
    throw Failure(fmt::format("{} contains PostgreSQL {}: specify the new binaries with --bin-dir",
                              upgrade.new_bin.string(), version));
}

// Purging a PostgreSQL package on Debian runs pg_dropcluster for each directory in /etc/postgresql/VERSION, which
// deletes these files. The server would not start again.
void check_configuration_files(const Upgrade& upgrade) {
  Words files = ask(upgrade.node.login(), "SELECT current_setting('hba_file'), current_setting('ident_file')").at(0);
  files.insert(files.begin(), upgrade.config_file());
  for (const std::string& file : files) {
    const fs::path directory = real_path(fs::path(file).parent_path()), of_version = directory.parent_path();
    const std::string version = of_version.filename();
    if (of_version.parent_path() == "/etc/postgresql" && version != upgrade.to &&
        fs::exists(directory / "postgresql.conf"))
      throw Failure(
          fmt::format("purging the package postgresql-{} would delete {}. Copy {} to a directory outside {} with `cp "
                      "-a`, point postgresql.config_dir at the copy (and hba_file and ident_file, if you have set "
                      "them), and restart the service",
                      version, file, directory.string(), of_version.string()));
  }
}

void check_room(const Upgrade& upgrade) {
  const Node& node = upgrade.node;
  std::uint64_t catalogs = 0;
  for (const std::string& database : node.databases())
    catalogs += std::stoull(
        ask_one(node.login(database),
                "SELECT sum(pg_relation_size(oid)) FROM pg_class WHERE oid < 16384 AND relname !~ '^pg_largeobject'"));
  require_room(node.data(), 3 * catalogs);  // the catalogs, their WAL, and the copy for the standbys
  if (const std::uint64_t wal = catalogs + 3 * upgrade.wal_segment_size();
      must(system::free_space(node.data() / "pg_wal")) < wal)
    throw Failure(fmt::format("not enough disk space: {} needs {} MB for the new WAL",
                              (node.data() / "pg_wal").string(), wal >> 20U));
}

// With --keep-back, any member may have the newest data when the upgrade is rolled back.
void check_room_aside(const Node& node) {
  for (const fs::path& directory : places_aside(node, ".before-rollback-trial")) try_directory(directory);
}

// The new cluster starts with timeline 1 again, so its WAL files must not mix with the old cluster's.
void check_archive(const Upgrade& upgrade, const PrivateServer& trial) {
  const Node& node = upgrade.node;
  const Words archiving = ask(node.login(), R"(
SELECT current_setting('archive_command') NOT IN ('', '(disabled)', 'true', '/bin/true', ':'),
  CASE WHEN current_setting('archive_mode') <> 'off' THEN current_setting('archive_library', true) END)")
                              .at(0);
  if (!archiving[1].empty())
    throw Failure(
        fmt::format("archive_library {} would archive the WAL of the old and the new cluster to the same place: unset "
                    "it for the upgrade, and configure a new archive afterwards",
                    archiving[1]));
  if (node.settings.dynamic.backup.stanza.empty()) {
    if (archiving[0] == "t" || node.settings.postgresql.recovery_conf.contains("restore_command"))
      throw Failure(
          "the WAL of the old and the new cluster would go to the same archive: run `backup setup` if the archive is "
          "pgBackRest's, or else unset archive_command and restore_command for the upgrade");
    return;
  }
  const std::string failure =
      failure_of([&] { backup_tool(node)->try_on(trial.data, trial.data.parent_path() / "repository"); });
  if (!failure.empty())
    throw Failure(fmt::format("pgBackRest does not support PostgreSQL {}: install a newer pgBackRest ({})", upgrade.to,
                              postgres::lines_of(failure).front()));
}

// On the standby that is kept back: throws if it could not become the primary with the old version.
void check_kept_standby(const Node& node, const UpgradeOrder& order) {
  const Upgrade upgrade(node, order);
  if (node.settings.tags.nofailover())
    throw Failure(
        "its tag nofailover or failover_priority forbids a promotion, so it cannot be used for a rollback: change the "
        "tag, or keep another standby back");
  if (major_version_in(node.data()) != upgrade.from)
    throw Failure("this member has no data directory of PostgreSQL " + upgrade.from);
  if (const std::string failure = failure_of([&] { control_of(upgrade.old_bin, node.data()); }); !failure.empty())
    throw Failure(
        fmt::format("a rollback needs PostgreSQL {} in {}: {}", upgrade.from, upgrade.old_bin.string(), failure));
}

// ---- the steps ----

// Runs each check whose prerequisites have passed, so that the operator hears of all obstacles at once.
class UpgradeCheck {
 public:
  UpgradeCheck(const Node& node, const UpgradeOrder& order) : order_(order), upgrade_(node, order) {}

  UpgradeCheckResult run() {
    if (is(order_.keep_back)) passes("that a rollback is possible", [&] { check_kept_standby(node(), order_); });
    if (is(order_.primary)) passes("logical replication", [&] { refuse_for(obstacles_in_replication(node())); });
    if (is(order_.primary)) passes("database names", [&] { check_names_of_databases(node()); });
    if (!is(order_.primary)) note_checksums();
    passes("the configuration files", [&] { check_configuration_files(upgrade_); });
    const bool has_programs = passes("binaries", [&] { check_programs(upgrade_); });
    const bool has_plain_paths = passes("paths", [&] { require_plain_paths(upgrade_); });
    if (passes("mounts", [&] { require_movable(node().data()); }) && has_programs && has_plain_paths) {
      if (passes("disk space", [&] { check_room(upgrade_); })) try_new_version();
    }
    if (const std::string why = failure_of([&] { upgrade_.file_with(upgrade_.new_bin); }); !why.empty())
      found_.afterwards.push_back(
          fmt::format("after the upgrade, set postgresql.bin_dir on {} to {} yourself, and also on new members ({}). "
                      "Until then, a file next to its data directory overrides the setting.",
                      node().settings.name.text, upgrade_.new_bin.string(), why));
    found_.bin_dirs = {{"old", upgrade_.old_bin}, {"new", upgrade_.new_bin}};
    return found_;
  }

 private:
  const Node& node() const { return upgrade_.node; }
  bool is(const std::string& member) const { return member == node().settings.name.text; }

  bool passes(const std::string& what, const std::function<void()>& check) {
    tell_progress("checking " + what);
    const std::string failure = failure_of(check);
    if (!failure.empty()) found_.obstacles.emplace_back(failure);
    return failure.empty();
  }

  void note_checksums() {
    const std::string own = ask_one(node().login(), "SHOW data_checksums"), of_primary = upgrade_.old.checksums;
    if (is(order_.keep_back) && own == "off" && of_primary == "on")
      found_.losses.emplace_back(
          fmt::format("after a --rollback, no member will have data checksums, because {} has none", order_.keep_back));
    if (!is(order_.keep_back) && own != of_primary)
      found_.losses.emplace_back(
          fmt::format("{} will be reinitialized: its data checksums are {}, and the primary's are {}",
                      node().settings.name.text, own, of_primary));
  }

  void try_new_version() {
    ServerTrial trial(node(), upgrade_.new_bin, upgrade_.old.username);
    const PrivateServer& server = trial.server();
    passes("directories", [&] {
      try_places(upgrade_, server.data.parent_path());
      if (!order_.keep_back.empty()) check_room_aside(node());
    });
    if (!passes("initdb", [&] { upgrade_.initdb(server.data, {}); })) return;
    passes("the archive", [&] { check_archive(upgrade_, server); });
    Texts settings = settings_of_quiet_server(upgrade_);
    if (is(order_.primary)) passes("with pg_upgrade", [&] { check_with_pg_upgrade(upgrade_, server.data, settings); });
    settings["fsync"] = "off";
    if (!passes("libraries", [&] { server.start(settings); })) return;
    const bool knows_parameters = passes("parameters", [&] { try_parameters(upgrade_, server); });
    if (passes("extensions", [&] { try_extensions(upgrade_, server); }) && is(order_.primary)) {
      passes("the schema", [&] {
        for (const std::string& stuck : extensions_without_update(upgrade_, server)) found_.losses.emplace_back(stuck);
        if (const std::string why = why_schema_is_not_tried(upgrade_); !why.empty()) {
          found_.losses.emplace_back(why);
          return;
        }
        try_schema(upgrade_, server);
      });
      passes("indexes and generated columns", [&] { plan_repairs(upgrade_, order_, server, found_); });
    }
    if (knows_parameters && passes("server startup with your configuration", [&] { trial.start(); })) {
      passes("connections", [&] { try_libraries_of_sessions(upgrade_, trial); });
      passes("output plugins and replication origins", [&] { try_replication_on(node(), server); });
    }
  }

  const UpgradeOrder& order_;
  Upgrade upgrade_;
  UpgradeCheckResult found_;
};

ServerFacts describe_for_upgrade(const Node& node) {
  return describe_server(node.login());
}

UpgradeCheckResult check_upgrade(const Node& node, const UpgradeOrder& order) {
  if (order.edition != kEditionOfUpgrade)
    throw Failure(
        "this member runs a different Matriarch release than the command: install the same release on every node");
  const system::Fd lock = node.lock("check");
  return UpgradeCheck(node, order).run();
}

}  // namespace

std::vector<StepWork> upgrade_check_steps() {
  return {{step::kDescribeForUpgrade, describe_for_upgrade},
          {step::kCheckUpgrade, check_upgrade},
          {step::kCheckKeptStandby, check_kept_standby}};
}

}  // namespace matriarch::operations
