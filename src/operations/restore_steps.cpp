// Their arguments are what "describe-primary" has told, with "kind" and "value" of the target.
#include "model/quantity.hpp"
#include "operations/places.hpp"
#include "operations/private_server.hpp"
#include "operations/steps.hpp"
#include "postgres/files/data_directory.hpp"
#include "postgres/formats/conninfo.hpp"
#include "system/fd.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

Recovery recovery_of(const json::object& arguments) {
  Recovery recovery{{text_at(arguments, "kind"), text_at(arguments, "value")},
                    {arguments.at("timeline").to_number<std::uint32_t>()},
                    {}};
  const json::object& settings = arguments.at("settings").as_object();
  for (const auto& entry : settings) {
    const std::string name = entry.key();
    if (name.starts_with("max_") || name.starts_with("wal_") || name.starts_with("track_"))
      recovery.settings[name] = text_at(settings, name);
  }
  return recovery;
}

// Libraries and commands are never taken from a request.
Recovery recovery_for(const Node& node, const json::object& arguments) {
  Recovery recovery = recovery_of(arguments);
  recovery.settings.insert({{"default_transaction_read_only", "on"},
                            {"autovacuum", "off"},
                            {"cron.launch_active_jobs", "off"},
                            {"timescaledb.max_background_workers", "0"}});
  const auto& own = node.settings.postgresql.parameters;
  if (const auto found = own.find("shared_preload_libraries"); found != own.end()) recovery.settings.insert(*found);
  return recovery;
}

std::vector<Backup> choose_backups(const Node& node, const json::object& arguments) {
  const Recovery recovery = recovery_of(arguments);
  Contents contents = backup_tool(node)->contents(text_at(arguments, "system_id"), recovery.timeline);
  contents.segment_size = arguments.at("segment_size").to_number<std::uint64_t>();
  return must(backups_for(contents, recovery.target));
}

// Replay of CREATE TABLESPACE takes the path as it was written, and would then write into this member's own files.
void spare_own_tablespaces(const Node& node, const fs::path& restored, const Backup& backup) {
  for (const auto& [link, place] : links_of(node.data())) {
    if (!fs::exists(restored / link))
      throw Failed(
          fmt::format("the tablespace in {} is newer than the backup {}, and a recovery on this host would overwrite "
                      "it: take a backup, and restore earlier times by hand on another host",
                      place.string(), backup.label));
  }
}

void promote(const PrivateServer& server) {
  if (ask_one(server.login(), "SELECT CASE WHEN pg_is_in_recovery() THEN pg_promote(true, 500) ELSE true END") != "t")
    throw Failed("the recovery does not end");
}

// With `tablespaces` it is beside the member's data. Then the recovery is ended, because a paused one keeps the locks
// of open transactions, such as the DROP TABLE.
json::object restore_to_target(const Node& node, const PrivateServer& server, const fs::path& tablespaces,
                               const json::object& arguments) {
  const auto tool = backup_tool(node);
  for (const Backup& backup : choose_backups(node, arguments)) {
    tool->restore(backup, server.data, tablespaces);
    if (!tablespaces.empty()) spare_own_tablespaces(node, server.data, backup);
    if (!recover(server, *tool, recovery_for(node, arguments))) continue;
    if (!tablespaces.empty()) promote(server);
    return {{"backup", backup.label},
            {"psql", server.psql_command()},
            {"last_commit", ask_one(server.login(), "SELECT pg_last_xact_replay_timestamp()")}};
  }
  if (arguments.at("kind") == "name")
    throw Failed(fmt::format("the archive has no restore point named '{}'", text_at(arguments, "value")));
  throw Failed(fmt::format("the archive ends, or has a gap, before {}: `backup list` shows what can be restored",
                           text_at(arguments, "value")));
}

// ---- beside the cluster ----

json::object restore_beside(const Node& node, const json::object& arguments) {
  const fs::path home = real_path(text_at(arguments, "directory"));
  if (fs::exists(home) && !fs::is_empty(home)) throw Failed(home.string() + " is not empty: name a new directory");
  if ((home / "").string().starts_with((node.data() / "").string()))
    throw Failed(home.string() + " is inside the data directory");
  const std::uint64_t bytes = choose_backups(node, arguments).front().bytes;
  if (const auto made = system::make_private_directory(home); !made)
    throw Failed(made.error().message() + ": PostgreSQL's user must be able to write there");
  require_room(home, bytes);
  const PrivateServer server{node.bin_dir(), home / "data", home, node.settings.postgresql.superuser.username};
  json::object reached;
  const std::string failure =
      failure_of([&] { reached = restore_to_target(node, server, home / "tablespaces", arguments); });
  if (!failure.empty()) {
    server.stop("immediate");
    for (const char* ours : {"data", "tablespaces", "log", "pg_hba.conf", "postgresql.conf"})
      fs::remove_all(home / ours);
    throw Failed(failure);
  }
  reached["stop"] = fmt::format("{} stop -D {}", shell_quoted(server.bin_dir / "pg_ctl"), shell_quoted(server.data));
  return reached;
}

// Reading every row also checks the pages' checksums.
json::object verify(const Node& node, const json::object& arguments) {
  const system::Fd lock = node.lock("verification");
  const fs::path scratch = node.data() += ".verify";
  const PrivateServer server{node.bin_dir(), scratch / "data", node.run_directory / "verify",
                             node.settings.postgresql.superuser.username};
  const auto clear = [&] {
    server.stop("immediate");
    fs::remove_all(scratch);
  };
  clear();
  json::object reached;
  const std::string failure = failure_of([&] {
    require_room(scratch.parent_path(), choose_backups(node, arguments).front().bytes);
    reached = restore_to_target(node, server, scratch / "tablespaces", arguments);
    tell_progress("reading every row");
    run({server.bin_dir / "pg_dumpall", "-h", server.home, "-p", "5432", "-U", server.user, "--no-sync",
         "--lock-wait-timeout=60s", "-f", "/dev/null"});
  });
  clear();
  if (!failure.empty()) throw Failed(failure);
  return reached;
}

// ---- in place ----

PrivateServer server_in_place(const Node& node) {
  return {node.bin_dir(), node.data(), node.run_directory / "restore", node.settings.postgresql.superuser.username};
}

std::string suffix_in(const json::object& arguments) {
  return fmt::format(".before-restore-{}", arguments.at("began").to_number<std::uint64_t>());
}

json::object check_restore(const Node& node, const json::object& arguments) {
  const Backup backup = choose_backups(node, arguments).front();
  require_renamable(node.data());
  if (text_at(arguments, "primary") != node.settings.name.text) return {};
  std::uint64_t left = backup.bytes;
  for (const auto& [link, place] : links_of(node.data())) {
    require_renamable(place);
    const std::uint64_t bytes = bytes_in(place);
    require_room(place, bytes);
    if (link != "pg_wal" && fs::space(place).capacity != fs::space(node.data()).capacity) left -= std::min(left, bytes);
  }
  require_room(node.data(), std::max(left, bytes_in(node.data() / "base")));
  return {{"backup", backup.label}, {"kept_in", node.data().string() + suffix_in(arguments)}};
}

json::object restore_in_place(const Node& node, const json::object& arguments) {
  const PrivateServer server = server_in_place(node);
  const std::string suffix = suffix_in(arguments);
  server.stop();
  move_aside(node, suffix);
  return restore_to_target(node, server, {}, arguments);
}

json::object undo_restore(const Node& node, const json::object& arguments) {
  server_in_place(node).stop();
  move_back(node, suffix_in(arguments));
  return {};
}

// With the archiver, which sends the new timeline's history and first file before the server has stopped.
json::object recover_with_archiver(const Node& node, const json::object& arguments) {
  const PrivateServer server = server_in_place(node);
  Recovery recovery = recovery_for(node, arguments);
  const auto& own = node.settings.postgresql.parameters;
  recovery.settings["archive_mode"] = "on";
  if (const auto found = own.find("archive_command"); found != own.end()) recovery.settings.insert(*found);
  server.stop();
  if (!fs::exists(node.data() / "recovery.signal") && control_of(server.bin_dir, server.data).was_primary())
    server.start(recovery.settings);
  else if (!recover(server, *backup_tool(node), recovery))
    throw Failed("the recovery has not reached its target again");
  return {};
}

json::object end_recovery(const Node& node, const json::object& arguments) {
  const PrivateServer server = server_in_place(node);
  // After a kill it may be gone, or on its way to the target again.
  if (!is_at_target(server)) recover_with_archiver(node, arguments);
  promote(server);
  // They may have been changed since the target.
  const model::PostgresSettings& postgresql = node.settings.postgresql;
  for (const model::Credentials& user :
       {postgresql.superuser, postgresql.replication, postgresql.rewind.value_or(model::Credentials())}) {
    if (user.password.empty()) continue;
    for (const Words& role :
         ask(server.login(), "SELECT quote_ident(rolname) FROM pg_roles WHERE rolname = " + sql_literal(user.username)))
      ask(server.login(), fmt::format("ALTER ROLE {} PASSWORD {}", role[0], sql_literal(user.password)));
  }
  server.stop();
  return {};
}

json::object restore_standby(const Node& node, const json::object& arguments) {
  stop_server(node.bin_dir(), node.data());
  backup_tool(node)->restore({.label = text_at(arguments, "backup")}, node.data(), {});
  return {};
}

}  // namespace

void restore_standby_of(const Node& node, const std::string& conninfo) {
  Login source = postgres::parse_conninfo(conninfo).value_or(Login());
  source["replication"] = "true";
  const Words identity = ask(source, "IDENTIFY_SYSTEM").at(0);
  const auto tool = backup_tool(node);
  Contents contents = tool->contents(identity.at(0), {static_cast<std::uint32_t>(std::stoul(identity.at(1)))});
  contents.segment_size =
      static_cast<std::uint64_t>(model::parse_integer(ask_one(source, "SHOW wal_segment_size"), "B").value());
  const Backup backup = must(backups_for(contents, {})).front();
  if (model::bytes_behind(backup.stop, model::parse_lsn(identity.at(2)).value()) >
      std::max<std::uint64_t>(backup.bytes, 1U << 30U))
    throw Failed("more WAL was written since the last backup than a new copy is large");
  tool->restore(backup, node.data(), {});
}

std::vector<Step> restore_steps() {
  using enum Step::Kind;
  return {{"verify-backup", kRoutine, verify},        {"restore-beside", kOnFiles, restore_beside},
          {"check-restore", kOnFiles, check_restore}, {"restore-primary", kOnData, restore_in_place},
          {"undo-restore", kOnData, undo_restore},    {"recover-with-archiver", kOnData, recover_with_archiver},
          {"end-recovery", kOnData, end_recovery},    {"restore-standby", kOnData, restore_standby}};
}

}  // namespace matriarch::operations
