#include <thread>

#include "model/timestamp.hpp"
#include "operations/steps/backup_tool.hpp"
#include "operations/steps/steps.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/formats/wal_file.hpp"
#include "settings/reader.hpp"
#include "setup/backup_repository.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

// "awaits_backup": one whose command has died may still be under way.
json::object describe_tool(const Node& node, const json::object& arguments) {
  run({"pgbackrest", "version"});
  if (arguments.contains("awaits_backup")) node.lock("backup");
  const auto file = must(setup::read_backup_file(node.source.environment));
  return {{"file", file.path}, {"is_ours", file.is_ours}, {"has_stanza", file.has_stanza}, {"revision", file.revision}};
}

// With its secrets.
json::object tell_repository(const Node& node, const json::object& /*arguments*/) {
  const auto file = must(setup::read_backup_file(node.source.environment));
  return file.is_ours ? file.options : json::object();
}

json::object options_of_server(const Node& node) {
  const model::PostgresSettings& own = node.settings.postgresql;
  json::object server{
      {"pg1-path", own.data_dir}, {"pg1-port", std::to_string(own.port)}, {"pg1-user", own.superuser.username}};
  const std::string sockets = ask_one(node.login(), "SHOW unix_socket_directories");
  if (sockets.empty()) throw Failed("pgBackRest needs a Unix socket: set unix_socket_directories");
  server["pg1-socket-path"] = real_path(node.data() / postgres::trim(postgres::split(sockets, ',').front())).string();
  return server;
}

setup::BackupConfiguration configuration_in(const Node& node, const json::object& arguments) {
  return {text_at(arguments, "stanza"), arguments.at("options").as_object(), options_of_server(node),
          arguments.contains("revision") ? arguments.at("revision").to_number<std::int64_t>() : 0};
}

json::object configure_tool(const Node& node, const json::object& arguments) {
  must(setup::write_backup_file(node.source.environment, configuration_in(node, arguments)));
  return {};
}

// "stanza": before the cluster's configuration has one.
Node with_stanza(Node node, const json::object& arguments) {
  if (arguments.contains("stanza")) node.settings.dynamic.backup.stanza = text_at(arguments, "stanza");
  return node;
}

json::object enrol(const Node& node, const json::object& arguments) {
  backup_tool(with_stanza(node, arguments))->enrol(false);
  return {};
}

// By a file of its own if there are "options": the archiver goes on with the present one until every member has passed.
// Returns how many "backups" of this cluster are there.
json::object try_repository(const Node& member, const json::object& arguments) {
  const Scratch scratch;
  Node node = with_stanza(member, arguments);
  if (arguments.contains("options")) {
    const setup::BackupConfiguration configuration = configuration_in(node, arguments);
    must(setup::check_backup_file(node.source.environment, configuration));
    const fs::path file = scratch.path() / "pgbackrest.conf";
    must(system::write_atomically(file, must(setup::text_of(configuration))));
    node.source.environment["PGBACKREST_CONFIG"] = file;
  }
  const auto tool = backup_tool(node);
  if (text_at(arguments, "primary") == node.settings.name.text) tool->enrol(false);
  return {{"backups", tool->contents(text_at(arguments, "system_id")).backups.size()}};
}

json::object enrol_upgraded(const Node& node, const json::object& /*arguments*/) {
  backup_tool(node)->enrol(true);
  return {};
}

// All that another step needs to know of the primary.
json::object describe_primary(const Node& node, const json::object& /*arguments*/) {
  const model::PostgresSettings& own = node.settings.postgresql;
  const Words roles{sql_literal(own.superuser.username), sql_literal(own.replication.username),
                    sql_literal(own.rewind.value_or(own.superuser).username)};
  return json::parse(ask_one(node.login(), fmt::format(R"(
SELECT json_build_object('system_id', system_identifier::text, 'position', pg_current_wal_insert_lsn(), 'superuser', pg_get_userbyid(10),
  'expiries', (SELECT json_object_agg(rolname, coalesce(rolvaliduntil, 'infinity')) FROM pg_roles WHERE rolname IN ({})),
  'timeline', ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int,
  'segment_size', pg_size_bytes(current_setting('wal_segment_size')), 'archive_mode', current_setting('archive_mode'),
  'archived_at', (SELECT to_char(last_archived_time AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS+00:00') FROM pg_stat_archiver),
  'archived', (SELECT max(name) FROM (SELECT last_archived_wal FROM pg_stat_archiver UNION SELECT left(name, -5) FROM pg_ls_archive_statusdir()
    WHERE name LIKE '%.done') done (name) WHERE name ~ ('^' || left(pg_walfile_name(pg_current_wal_lsn()), 8) || '[0-9A-F]{{16}}$')),
  'settings', (SELECT json_object_agg(name, setting) FROM pg_settings WHERE name IN ('max_connections', 'max_wal_senders', 'wal_level', 'wal_log_hints',
    'max_prepared_transactions', 'max_locks_per_transaction', 'max_worker_processes', 'track_commit_timestamp')))
FROM pg_control_system())",
                                                       fmt::join(roles, ", "))))
      .as_object();
}

json::object flush_archive(const Node& node, const json::object& arguments) {
  json::object primary = describe_primary(node, arguments);
  ask(node.login(), "SELECT txid_current()");  // the command of an earlier release does not ask for one
  backup_tool(node)->flush_archive();
  return primary;
}

// The archive shows that it is complete up to a time only by a later commit. An archiver that fails is not waited for.
json::object await_archive(const Node& node, const json::object& /*arguments*/) {
  const Login login = node.login();
  ask(login, "SET synchronous_commit = local; SELECT txid_current()");
  const Words before =
      ask(login, "SELECT pg_walfile_name(pg_switch_wal()), failed_count, archived_count FROM pg_stat_archiver").at(0);
  const std::string look = fmt::format(
      "SELECT NOT EXISTS (SELECT FROM pg_ls_archive_statusdir() WHERE name = '{}.ready'), failed_count >= {} + 3, "
      "archived_count FROM pg_stat_archiver",
      before[0], before[1]);
  std::string archived = before[2];
  for (auto moved = std::chrono::steady_clock::now();
       std::chrono::steady_clock::now() < moved + std::chrono::minutes(1);) {
    const Words now = ask(login, look).at(0);
    if (now[0] == "t") return {};
    if (now[1] == "t") break;
    if (std::exchange(archived, now[2]) != now[2]) moved = std::chrono::steady_clock::now();
    tell_progress("waiting for the archiver to reach " + before[0]);
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
  throw Failed(fmt::format("its archiver does not get {} into the repository: see `status`", before[0]));
}

// `primary` was described before the repository is looked at, so all that it had archived must be there.
json::object survey(const Node& member, const json::object& primary) {
  const Node node = with_stanza(member, primary);
  const auto tool = backup_tool(node);
  Contents contents = tool->contents(text_at(primary, "system_id"));
  if (primary.contains("segment_size")) contents.segment_size = primary.at("segment_size").to_number<std::uint64_t>();
  const model::Timeline present{primary.at("timeline").to_number<std::uint32_t>()};
  const Line line = tool->line(contents, present.value != 0 ? present : contents.highest_number());
  const std::string last = text_at(primary, "archived");
  const model::Lsn archived = postgres::is_wal_file(last)
                                  ? contents.after(postgres::start_of_wal_file(last, contents.segment_size))
                                  : model::Lsn{};
  json::array backups, foreign;
  for (const Backup& one : contents.backups) {
    const bool is_usable = is_on_the_way(line, one) && one.flaw().empty();
    backups.push_back(json::object{{"label", one.label},
                                   {"type", one.type},
                                   {"ended", model::format_timestamp(one.ended)},
                                   {"bytes", one.bytes},
                                   {"timeline", one.timeline.value},
                                   {"usable", is_usable},
                                   {"flaw", one.flaw()},
                                   {"gap", is_usable ? gap_after(contents, line, one, archived) : ""}});
  }
  for (const model::Timeline timeline : contents.timelines()) {
    if (timeline > line.timeline) foreign.push_back(timeline.value);
  }
  // A promotion that has not heard of a foreign timeline in time takes the same number.
  const auto first = contents.wal_files.lower_bound(fmt::format("{:08X}", line.timeline.value));
  if (!line.history.empty() && first != contents.wal_files.end() &&
      *first < postgres::wal_file_name(line.timeline, contents.start_of({line.history.back().lsn.value - 1}),
                                       contents.segment_size))
    foreign.insert(foreign.begin(), line.timeline.value);
  return {{"backups", backups},
          {"foreign_timelines", foreign},
          {"idle_repositories", json::value_from(tool->idle_repositories())},
          {"archived_at", text_at(primary, "archived_at")}};
}

// So that nobody takes the repository over from these "members", although they have taken no backup yet.
json::object note_members(const Node& node, const json::object& arguments) {
  const auto tool = backup_tool(node);
  if (const std::vector<Backup> backups = tool->stanza().backups; !backups.empty())
    tool->note_members(backups.back(), json::value_to<Words>(arguments.at("members")));
  return {};
}

json::object lend(const Node& node, const json::object& arguments) {
  return backup_tool(node)->lend(text_at(arguments, "to"));
}

json::object end_lending(const Node& node, const json::object& /*arguments*/) {
  backup_tool(node)->end_lending();
  return {};
}

// Older backups expire only when this one has been found sound.
json::object take(const Node& node, const json::object& arguments) {
  const system::Fd lock = node.lock("backup");
  const auto tool = backup_tool(node);
  tool->take({text_at(arguments, "type"), settings::mapping_at(arguments, "lent"),
              arguments.contains("members") ? json::value_to<Words>(arguments.at("members")) : Words()});
  const std::vector<Backup> backups = tool->stanza().backups;
  if (backups.empty()) throw Failed("pgBackRest has ended well, but the repository has no backup");
  const Backup& taken = backups.back();
  if (!taken.lacks.empty())
    throw Failed(fmt::format("the backup {} is of no use: {}. Take a full one", taken.label, taken.flaw()));
  const std::string unexpired = failure_of([&] {
    if (taken.has_damaged_pages || arguments.at("expires") != true) return;
    const Retention retention = tool->retention();
    const auto now = std::chrono::time_point_cast<model::WallTime::duration>(std::chrono::system_clock::now());
    if (!retention.expires_after_backup) return;
    // One of a timeline that a restore has given up does not lead to the present.
    const Line line = tool->line(tool->contents(taken.system_id), taken.timeline);
    const auto serves = [&](const Backup& one) { return one.system_id != taken.system_id || is_on_the_way(line, one); };
    tool->expire(fulls_to_keep(backups, node.settings.dynamic.backup.keep, retention, now, serves));
  });
  return {{"label", taken.label},
          {"type", taken.type},
          {"has_damaged_pages", taken.has_damaged_pages},
          {"unexpired", unexpired}};
}

// Whoever may ask for a routine step must not send this member to another host.
json::object take_from_primary(const Node& node, const json::object& arguments) {
  json::object own = arguments;
  own.erase("lent");
  return take(node, own);
}

}  // namespace

std::vector<Step> backup_steps() {
  using enum Step::Kind;
  return {{"describe-backup-tool", kRoutine, describe_tool},
          {"describe-primary", kRoutine, describe_primary},
          {"flush-archive", kRoutine, flush_archive},
          {"await-archive", kRoutine, await_archive},
          {"try-repository", kOnFiles, try_repository},
          {"survey-repository", kRoutine, survey},
          {"take-backup", kRoutine, take_from_primary},
          {"take-backup-from-standby", kOnFiles, take},
          {"note-members", kOnFiles, note_members},
          {"lend-data", kOnFiles, lend},
          {"end-lending", kRoutine, end_lending},
          {"tell-repository", kOnFiles, tell_repository},
          {"configure-backup-tool", kOnFiles, configure_tool},
          {"enrol-upgraded", kOfOperation, enrol_upgraded},
          {"enrol-in-repository", kOnFiles, enrol}};
}

}  // namespace matriarch::operations
