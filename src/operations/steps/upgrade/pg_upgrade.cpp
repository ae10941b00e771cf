#include "operations/steps/upgrade/pg_upgrade.hpp"

#include <fstream>
#include <regex>
#include <set>
#include <thread>

#include "model/shell_word.hpp"
#include "operations/steps/upgrade/catalogs.hpp"
#include "postgres/formats/wal_file.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

// pg_upgrade writes its objections to separate files, and to the log that it names. A rollback removes those files.
std::string reports_in(const fs::path& directory, const std::string& said) {
  std::string text;
  for (const auto& entry : fs::recursive_directory_iterator(directory)) {
    if (entry.path().extension() == ".txt")
      text += "\n" + last_lines(system::read_file(entry.path(), 1U << 20U).value_or(""), 20);
    else if (entry.path().extension() == ".log" && said.contains(entry.path().filename().native()))
      text += "\n" + last_lines(system::read_file(entry.path(), 64U << 20U).value_or(""), 5);
  }
  return text;
}

// The old server keeps its other settings, which its standbys need if the upgrade is rolled back. It archives nothing:
// the WAL that it writes waits for the archiver of a later start.
std::string options_of_old_server(const Upgrade& upgrade, const fs::path& hba_file) {
  std::string options = fmt::format("-c config_file={} -c hba_file={} -c archive_command= -c ssl=off",
                                    model::quoted_shell_word(fs::path(upgrade.config_file()).native()),
                                    model::quoted_shell_word(fs::path(hba_file).native()));
  for (const auto& [name, value] : silence_of(upgrade.from)) options += fmt::format(" -c {}={}", name, value);
  return options;
}

// A client's options override ALTER DATABASE and ALTER ROLE, which the server's options do not.
std::string options_of_sessions(const Upgrade& upgrade) {
  return fmt::format("PGOPTIONS=-c role=none -c session_preload_libraries= -c local_preload_libraries={}",
                     std::stoi(upgrade.from) >= 17 ? " -c event_triggers=off" : "");
}

void call_pg_upgrade(const Upgrade& upgrade, const fs::path& data, const Texts& settings, Words command) {
  require_plain_paths(upgrade);
  const PrivateServer server = new_server_on(upgrade, data);
  const fs::path new_file = server.configure(settings);
  command.insert(command.begin(),
                 {upgrade.new_bin / "pg_upgrade", "--link", "--old-bindir=" + upgrade.old_bin.string(),
                  "--new-bindir=" + upgrade.new_bin.string(), "--old-datadir=" + upgrade.node.data().string(),
                  "--new-datadir=" + data.string(), "--username=" + server.user, "--socketdir=" + server.home.string(),
                  fmt::format("--jobs={}", std::max(2U, std::thread::hardware_concurrency())),
                  "--new-options=-c config_file=" + model::quoted_shell_word(fs::path(new_file).native()),
                  "--old-options=" + options_of_old_server(upgrade, server.home / "pg_hba.conf")});
  const Running how{.environment = {"PGPASSWORD=" + upgrade.node.settings.postgresql.superuser.password,
                                    options_of_sessions(upgrade)},
                    .directory = server.home};
  const std::string failure = failure_of([&] { run(command, how); });
  fs::remove(server.home / "delete_old_cluster.sh");  // it names the directory that the new data will be in
  if (!failure.empty()) throw Failure(failure + reports_in(data, failure));
}

// Visits pg_waldump's line for each record from `from` to the last checkpoint of `until`. `dump` is a scratch file.
void for_each_record(const fs::path& bin_dir, const fs::path& wal, model::Lsn from, const model::ControlData& until,
                     const fs::path& dump, const std::function<void(const std::string& line)>& visit) {
  // After a WAL switch, pg_waldump validates the next header even if it was told to end before it.
  constexpr std::size_t kRecordHeader = 24;
  const model::Lsn end{until.checkpoint_lsn.value + kRecordHeader};
  run_into(dump,
           {bin_dir / "pg_waldump", "-p", wal, "-t", std::to_string(until.checkpoint_timeline.value), "-s",
            model::format_lsn(from), "-e", model::format_lsn(end)},
           {});
  std::ifstream records(dump);
  if (records.peek() != 'r') throw Failure("pg_waldump shows no record at " + model::format_lsn(from));  // "rmgr: "
  for (std::string line; std::getline(records, line);) visit(line);
}

// "DATABASE/FILE", as a record names it after the tablespace.
std::string relation_of(const fs::path& file) {
  const std::string name = file.filename();
  return fmt::format("{}/{}", file.parent_path().filename().string(), name.substr(0, name.find_first_of("._")));
}

// Throws if the record changes a linked file, of which each standby has its own copy. Changes to the catalogs, such as
// hint bits set by reading, are harmless: the standbys get the catalogs from the primary.
void refuse_change_of(const std::set<std::string>& linked, const std::string& line, const std::string& version) {
  static const std::regex block(R"(blkref #\d+: rel \d+/(\d+/\d+))");
  for (std::sregex_iterator at(line.begin(), line.end(), block), end; at != end; ++at) {
    if (linked.contains(at->str(1)))
      throw Failure(
          fmt::format("PostgreSQL {} changed a table or index while pg_upgrade was running. Look for a preloaded "
                      "library that writes in the background, and disable it for the upgrade: {}",
                      version, line));
  }
}

model::Lsn start_of_wal_in(const fs::path& wal, std::uint64_t segment_size) {
  std::set<std::string> files;
  for (const auto& entry : fs::directory_iterator(wal)) {
    if (postgres::is_wal_file(entry.path().filename().native())) files.insert(entry.path().filename());
  }
  if (files.empty()) throw Failure(wal.string() + " has no WAL");
  return postgres::start_of_wal_file(*files.begin(), segment_size);
}

}  // namespace

Texts settings_of_quiet_server(const Upgrade& upgrade) {
  Texts settings = silence_of(upgrade.to);
  // Extensions may not load, or not be created, without their own settings.
  for (const Words& row : ask(upgrade.node.login(), R"(
SELECT name, setting FROM pg_file_settings WHERE name ~ '\.' AND applied
UNION ALL SELECT name, current_setting(name) FROM unnest('{shared_preload_libraries, dynamic_library_path, wal_level,
  max_connections, max_locks_per_transaction, max_replication_slots, max_wal_senders}'::text[]) name)"))
    settings[row[0]] = row[1];
  const std::string known = "\n" + run({upgrade.new_bin / "postgres", "--describe-config"});
  for (const Words& row : ask(upgrade.node.login(), R"(
SELECT 'max_active_replication_origins', greatest(count(*), 10)::text FROM pg_replication_origin
UNION ALL SELECT 'output_plugin_libraries', string_agg(DISTINCT quote_ident(plugin), ',') FROM pg_replication_slots)")) {
    if (known.contains("\n" + row[0] + "\t")) settings[row[0]] = row[1];
  }
  return settings;
}

PrivateServer new_server_on(const Upgrade& upgrade, const fs::path& data) {
  return {upgrade.new_bin, data, upgrade.node.run_directory / "upgrade", upgrade.old.username};
}

Login quiet_login(const PrivateServer& server, const std::string& database) {
  Login login = server.login(database);
  if (std::stoi(major_version_in(server.data)) >= 17) login["options"] += " -c event_triggers=off";
  return login;
}

void while_it_runs(const PrivateServer& server, const Texts& settings, std::string_view if_it_fails,
                   const std::function<void()>& work) {
  server.start(settings);
  const std::string failure = failure_of(work);
  server.stop();
  if (!failure.empty()) throw Failure(fmt::format("{}: {}", if_it_fails, failure));
}

void require_plain_paths(const Upgrade& upgrade) {
  const Node& node = upgrade.node;
  const std::map<std::string, std::string> paths{{"postgresql.data_dir", node.data()},
                                                 {"postgresql.config_dir", upgrade.config_file()},
                                                 {"postgresql.bin_dir", upgrade.old_bin},
                                                 {"--bin-dir", upgrade.new_bin},
                                                 {"matriarch.run_dir", node.run_directory}};
  Words reasons;
  for (const auto& [setting, path] : paths) {
    // In a list of socket directories, a comma is a separator.
    const auto at = path.find_first_of(setting == "matriarch.run_dir" ? "\"'`$\\\n\r," : "\"'`$\\\n\r");
    if (at != std::string::npos)
      reasons.push_back(fmt::format(
          "pg_upgrade passes {} to a shell, which would misinterpret the character {}: use a path without it for {}",
          path, json::serialize(json::value(path.substr(at, 1))), setting));
  }
  refuse_for(reasons);
}

void check_with_pg_upgrade(const Upgrade& upgrade, const fs::path& new_data, const Texts& settings) {
  call_pg_upgrade(upgrade, new_data, settings,
                  {"--check", fmt::format("--old-port={}", upgrade.node.settings.postgresql.port)});
}

void run_pg_upgrade(const Upgrade& upgrade, const Texts& settings) {
  call_pg_upgrade(upgrade, upgrade.new_data(), settings, std::stoi(upgrade.to) >= 15 ? Words{"--no-sync"} : Words());
}

std::string counters_of(const fs::path& bin_dir, const fs::path& data) {
  const auto lines = control_lines(bin_dir, data);
  Words counters;
  for (const std::string name : {"NextXID", "NextOID", "NextMultiXactId", "NextMultiOffset"})
    counters.push_back(name + " " + lines.at("Latest checkpoint's " + name));
  return joined(counters, ", ");
}

void prove_that_nothing_wrote(const Upgrade& upgrade, const UpgradeOrder& stopped) {
  const fs::path old_data = upgrade.node.data(), new_data = upgrade.new_data();
  const fs::path stand_in = upgrade.with_old_control_file(old_data);
  const model::ControlData old_end = control_of(upgrade.old_bin, stand_in),
                           new_end = control_of(upgrade.new_bin, new_data);
  if (old_end.cluster_state != "shut down" || new_end.cluster_state != "shut down")
    throw Failure("a server started by pg_upgrade did not shut down cleanly: try again");
  const std::string before = stopped.counters, after = counters_of(upgrade.old_bin, stand_in);
  if (before != after)
    throw Failure(
        fmt::format("something wrote to the old cluster while pg_upgrade was running (before: {}; after: {}). Look for "
                    "a preloaded library that writes in the background, and disable it for the upgrade",
                    before, after));
  std::set<std::string> in_old, in_new;
  for (const auto& [new_file, old_file] : linked_files(old_data, new_data)) {
    in_new.insert(relation_of(new_file));
    in_old.insert(relation_of(old_file));
  }
  for_each_record(upgrade.old_bin, old_data / "pg_wal", stopped.checkpoint, old_end, stand_in / "records",
                  [&](const std::string& line) {
                    if (line.starts_with("rmgr: Transaction"))
                      throw Failure("a transaction wrote to the old cluster while pg_upgrade was running: " + line);
                    refuse_change_of(in_old, line, upgrade.from);
                  });
  // pg_upgrade empties the new WAL after it has linked the files.
  for_each_record(upgrade.new_bin, new_data / "pg_wal",
                  start_of_wal_in(new_data / "pg_wal", upgrade.wal_segment_size()), new_end, stand_in / "records",
                  [&](const std::string& line) { refuse_change_of(in_new, line, upgrade.to); });
}

}  // namespace matriarch::operations
