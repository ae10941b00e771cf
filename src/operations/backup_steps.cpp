#include "model/timestamp.hpp"
#include "operations/backup_tool.hpp"
#include "operations/steps.hpp"
#include "postgres/formats/text.hpp"
#include "setup/backup_repository.hpp"

namespace matriarch::operations {
namespace {

json::object describe_tool(const Node& node, const json::object& /*arguments*/) {
  run({"pgbackrest", "version"});
  const auto file = must(setup::read_backup_file(node.source.environment));
  return {{"file", file.path}, {"is_ours", file.is_ours}, {"has_stanza", file.has_stanza}};
}

// With its secrets.
json::object tell_repository(const Node& node, const json::object& /*arguments*/) {
  const auto file = must(setup::read_backup_file(node.source.environment));
  return file.is_ours ? file.options : json::object();
}

json::object configure_tool(const Node& node, const json::object& arguments) {
  const model::PostgresSettings& own = node.settings.postgresql;
  json::object server{
      {"pg1-path", own.data_dir}, {"pg1-port", std::to_string(own.port)}, {"pg1-user", own.superuser.username}};
  const std::string sockets = ask_one(node.login(), "SHOW unix_socket_directories");
  if (sockets.empty()) throw Failed("pgBackRest needs a Unix socket: set unix_socket_directories");
  server["pg1-socket-path"] = real_path(node.data() / postgres::trim(postgres::split(sockets, ',').front())).string();
  must(setup::write_backup_file(node.source.environment, text_at(arguments, "stanza"),
                                arguments.at("options").as_object(), server));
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

json::object enrol_upgraded(const Node& node, const json::object& /*arguments*/) {
  backup_tool(node)->enrol(true);
  return {};
}

// All that another step needs to know of the primary.
json::object describe_primary(const Node& node, const json::object& /*arguments*/) {
  return json::parse(ask_one(node.login(), R"(
SELECT json_build_object('system_id', system_identifier::text, 'position', pg_current_wal_insert_lsn(),
  'timeline', ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int,
  'segment_size', pg_size_bytes(current_setting('wal_segment_size')), 'archive_mode', current_setting('archive_mode'),
  'settings', (SELECT json_object_agg(name, setting) FROM pg_settings WHERE name IN ('max_connections', 'max_wal_senders', 'wal_level', 'wal_log_hints',
    'max_prepared_transactions', 'max_locks_per_transaction', 'max_worker_processes', 'track_commit_timestamp')))
FROM pg_control_system())"))
      .as_object();
}

// A recovery knows that it has passed a time only by a later commit.
json::object flush_archive(const Node& node, const json::object& arguments) {
  json::object primary = describe_primary(node, arguments);
  ask(node.login(), "SELECT txid_current()");
  backup_tool(node)->flush_archive();
  return primary;
}

json::object survey(const Node& node, const json::object& primary) {
  Contents contents =
      backup_tool(with_stanza(node, primary))
          ->contents(text_at(primary, "system_id"), {primary.at("timeline").to_number<std::uint32_t>()});
  contents.segment_size = primary.at("segment_size").to_number<std::uint64_t>();
  json::array backups;
  for (const Backup& one : contents.backups) {
    const bool is_usable = is_on_the_way(contents, one);
    backups.push_back(json::object{{"label", one.label},
                                   {"type", one.type},
                                   {"ended", model::format_timestamp(one.ended)},
                                   {"bytes", one.bytes},
                                   {"timeline", one.timeline.value},
                                   {"usable", is_usable},
                                   {"gap", is_usable ? gap_after(contents, one) : ""}});
  }
  return {
      {"backups", backups},
      {"archived_at",
       ask_one(
           node.login(),
           R"(SELECT to_char(last_archived_time AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS+00:00') FROM pg_stat_archiver)")}};
}

json::object lend(const Node& node, const json::object& arguments) {
  return backup_tool(node)->lend(text_at(arguments, "to"));
}

json::object end_lending(const Node& node, const json::object& /*arguments*/) {
  backup_tool(node)->end_lending();
  return {};
}

json::object take(const Node& node, const json::object& arguments) {
  backup_tool(node)->take(text_at(arguments, "type"), {}, arguments.at("expires") == true);
  return {};
}

json::object take_from_standby(const Node& node, const json::object& arguments) {
  backup_tool(node)->take(text_at(arguments, "type"), arguments.at("lent").as_object(),
                          arguments.at("expires") == true);
  return {};
}

}  // namespace

std::vector<Step> backup_steps() {
  using enum Step::Kind;
  return {{"describe-backup-tool", kRoutine, describe_tool},
          {"describe-primary", kRoutine, describe_primary},
          {"flush-archive", kRoutine, flush_archive},
          {"survey-repository", kRoutine, survey},
          {"take-backup", kRoutine, take},
          {"take-backup-from-standby", kOnFiles, take_from_standby},
          {"lend-data", kOnFiles, lend},
          {"end-lending", kRoutine, end_lending},
          {"tell-repository", kOnFiles, tell_repository},
          {"configure-backup-tool", kOnFiles, configure_tool},
          {"enrol-upgraded", kOfOperation, enrol_upgraded},
          {"enrol-in-repository", kOnFiles, enrol}};
}

}  // namespace matriarch::operations
