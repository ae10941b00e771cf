
#include "operations/model/backup_steps.hpp"
#include "model/secrets.hpp"
#include "model/timestamp.hpp"
#include "node_files/backup_repository.hpp"
#include "operations/steps/backup/archived_line.hpp"
#include "operations/steps/backup/archived_wal.hpp"
#include "operations/steps/backup/backup_tool.hpp"
#include "operations/steps/backup/saved_configuration.hpp"
#include "operations/steps/steps.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/formats/wal_file.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

ToolFile describe_tool(const Node& node, const ToolQuestion& question) {
  run({"pgbackrest", "version"});
  if (question.awaits_backup) node.lock("backup");
  const auto file = must(node_files::read_backup_file(node.source.environment));
  return {file.path, file.is_ours, file.has_stanza, file.revision, !model::has_secrets(file.options)};
}

Options tell_repository(const Node& node) {
  const auto file = must(node_files::read_backup_file(node.source.environment));
  return file.is_ours ? file.options : json::object();
}

json::object options_of_server(const Node& node) {
  const model::PostgresSettings& own = node.settings.postgresql;
  json::object server{
      {"pg1-path", own.data_dir}, {"pg1-port", std::to_string(own.port)}, {"pg1-user", own.superuser.username}};
  const std::string sockets = ask_one(node.login(), "SHOW unix_socket_directories");
  if (sockets.empty()) throw Failure("pgBackRest needs a Unix socket: set unix_socket_directories");
  server["pg1-socket-path"] = real_path(node.data() / postgres::trim(postgres::split(sockets, ',').front())).string();
  return server;
}

node_files::BackupConfiguration configuration_in(const Node& node, const ToolOrder& order) {
  return {order.stanza, order.options.value_or(Options()), options_of_server(node), order.revision};
}

void configure_tool(const Node& node, const ToolOrder& order) {
  must(node_files::write_backup_file(node.source.environment, configuration_in(node, order)));
}

Node with_stanza(Node node, const ToolOrder& order) {
  if (!order.stanza.empty()) node.settings.dynamic.backup.stanza = order.stanza;
  return node;
}

void enrol(const Node& node, const ToolOrder& order) {
  backup_tool(with_stanza(node, order))->enrol(false);
}

// New options are tested with a temporary file: the archiver keeps using the current one until every member has passed.
TriedRepository try_repository(const Node& member, const ToolOrder& order) {
  const Scratch scratch;
  Node node = with_stanza(member, order);
  if (order.options) {
    const node_files::BackupConfiguration configuration = configuration_in(node, order);
    must(node_files::check_backup_file(node.source.environment, configuration));
    const fs::path file = scratch.path() / "pgbackrest.conf";
    must(system::write_atomically(file, must(node_files::text_of(configuration))));
    node.source.environment["PGBACKREST_CONFIG"] = file;
  }
  const auto tool = backup_tool(node);
  if (order.primary == node.settings.name.text) tool->enrol(false);
  return {tool->contents(order.system_id).backups.size()};
}

void enrol_upgraded(const Node& node) {
  backup_tool(node)->enrol(true);
}

// All that another step needs to know of the primary.
PrimaryFacts describe_primary(const Node& node) {
  const model::PostgresSettings& own = node.settings.postgresql;
  const Words roles{sql_literal(own.superuser.username), sql_literal(own.replication.username),
                    sql_literal(own.rewind.value_or(own.superuser).username)};
  return decode<PrimaryFacts>(json::parse(ask_one(node.login(), fmt::format(R"(
SELECT json_build_object('system_id', system_identifier::text, 'position', pg_current_wal_insert_lsn(), 'superuser', pg_get_userbyid(10),
  'expiries', (SELECT json_object_agg(rolname, coalesce(rolvaliduntil, 'infinity')) FROM pg_roles
    WHERE rolname IN ({}) OR rolcanlogin AND rolname ~ '^matriarch_(pgbouncer_|import$)'),
  'timeline', ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int,
  'segment_size', pg_size_bytes(current_setting('wal_segment_size')), 'archive_mode', current_setting('archive_mode'),
  'archived_at', (SELECT to_char(last_archived_time AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS+00:00') FROM pg_stat_archiver),
  'archived', (SELECT max(name) FROM (SELECT last_archived_wal FROM pg_stat_archiver UNION SELECT left(name, -5) FROM pg_ls_archive_statusdir()
    WHERE name LIKE '%.done') done (name) WHERE name ~ ('^' || left(pg_walfile_name(pg_current_wal_lsn()), 8) || '[0-9A-F]{{16}}$')),
  'settings', (SELECT json_object_agg(name, setting) FROM pg_settings WHERE name IN ('max_connections', 'max_wal_senders', 'wal_level', 'wal_log_hints',
    'max_prepared_transactions', 'max_locks_per_transaction', 'max_worker_processes', 'track_commit_timestamp')))
FROM pg_control_system())",
                                                                            fmt::join(roles, ", "))))
                                  .as_object());
}

PrimaryFacts flush_archive(const Node& node) {
  PrimaryFacts primary = describe_primary(node);
  ask(node.login(), "SELECT txid_current()");  // only a later commit shows that the archive is complete up to now
  backup_tool(node)->flush_archive();
  return primary;
}

// Commits, and waits until that is archived: only a later commit shows that the archive is complete up to a time. An
// archiver that keeps failing is not waited for.
void await_archive(const Node& node) {
  const Login login = node.login();
  ask(login, "SET synchronous_commit = local; SELECT txid_current()");
  const Words before =
      ask(login, "SELECT pg_walfile_name(pg_switch_wal()), failed_count, archived_count FROM pg_stat_archiver").at(0);
  const std::string look = fmt::format(
      "SELECT NOT EXISTS (SELECT FROM pg_ls_archive_statusdir() WHERE name = '{}.ready'), failed_count >= {} + 3, "
      "archived_count FROM pg_stat_archiver",
      before[0], before[1]);
  std::string archived = before[2];
  for (auto wait = waiting(1min, 100ms); wait.again();) {
    const Words now = ask(login, look).at(0);
    if (now[0] == "t") return;
    if (now[1] == "t") break;
    if (std::exchange(archived, now[2]) != now[2]) wait.renew();
    wait.tell("waiting for the archiver to reach " + before[0]);
  }
  throw Failure(fmt::format("WAL file {} has not been archived to the repository: see `status`", before[0]));
}

// `primary` was described before the repository is listed, so everything that it had archived must be there.
Survey survey(const Node& node, const PrimaryFacts& primary) {
  const auto tool = backup_tool(node);
  Contents contents = tool->contents(primary.system_id);
  if (primary.segment_size != 0) contents.segment_size = primary.segment_size;
  const model::Timeline present = tool->timeline_of(primary, contents);
  const Line line = tool->line(contents, present.value != 0 ? present : contents.highest_number());
  const std::string& last = primary.archived;
  const model::Lsn archived = postgres::is_wal_file(last)
                                  ? contents.after(postgres::start_of_wal_file(last, contents.segment_size))
                                  : model::Lsn{};
  std::vector<ListedBackup> backups;
  std::vector<std::uint32_t> foreign;
  for (const Backup& one : contents.backups) {
    const bool is_usable = is_on_the_way(line, one) && one.flaw().empty();
    backups.push_back({one.label, one.type, model::format_timestamp(one.ended), one.bytes, one.timeline.value,
                       is_usable, one.flaw(), is_usable ? gap_after(contents, line, one, archived) : "",
                       one.has_damaged_pages && one.lacks.empty()});
  }
  for (const model::Timeline timeline : contents.timelines()) {
    if (timeline > line.timeline) foreign.push_back(timeline.value);
  }
  // A promotion that did not learn of a foreign timeline in time takes the same number.
  const auto first = contents.wal_files.lower_bound(fmt::format("{:08X}", line.timeline.value));
  if (!line.history.empty() && first != contents.wal_files.end() &&
      *first < postgres::wal_file_name(line.timeline, contents.start_of({line.history.back().lsn.value - 1}),
                                       contents.segment_size))
    foreign.insert(foreign.begin(), line.timeline.value);
  const Archive archive{contents, {line}, present, reader_of_archive(node, *tool, contents)};
  return {backups,
          foreign,
          tool->idle_repositories(),
          primary.position.known() ? primary.archived_at : time_of_last_commit(archive, line),
          stretches_of(archive, line, archived),
          tool->lacks_room(),
          failure_of([&] { tool->require_no_successor(); })};
}

// Keeps another cluster from taking over the repository, even though these members have taken no backup yet.
void note_members(const Node& node, const TakeOrder& order) {
  const auto tool = backup_tool(node);
  if (const std::vector<Backup> backups = tool->stanza().backups; !backups.empty())
    tool->note_members(backups.back(), order.members);
}

Options lend(const Node& node, const Borrower& borrower) {
  return backup_tool(node)->lend(borrower.to);
}

void end_lending(const Node& node) {
  backup_tool(node)->end_lending();
}

// Older backups expire only when this one has been found usable.
Taken take(const Node& node, const TakeOrder& order) {
  const system::Fd lock = node.lock("backup");
  const auto tool = backup_tool(node);
  constexpr const char* kFull = "the repository is full (`backup expire` frees disk space)";
  if (tool->lacks_room()) throw Failure(kFull);
  const std::string failure = failure_of([&] { tool->take(order); });
  if (!failure.empty() && (tells_of_no_room(failure) || tool->lacks_room()))
    throw Failure(fmt::format("{}: {}", kFull, failure));
  if (!failure.empty()) throw Failure(failure);
  const std::vector<Backup> backups = tool->stanza().backups;
  if (backups.empty()) throw Failure("pgBackRest reported success, but the repository has no backup");
  const Backup& taken = backups.back();
  if (!taken.lacks.empty())
    throw Failure(fmt::format("backup {} is not usable: {}. Take a full backup", taken.label, taken.flaw()));
  const std::string unexpired = failure_of([&] {
    if (taken.has_damaged_pages || !order.expires) return;
    const Retention retention = tool->retention();
    const auto now = std::chrono::time_point_cast<model::WallTime::duration>(std::chrono::system_clock::now());
    if (!retention.expires_after_backup) return;
    // A backup on a timeline that a restore has abandoned does not lead to the present, nor does one of another
    // version.
    const Line line = tool->line(tool->contents(taken.system_id), taken.timeline);
    const auto serves = [&](const Backup& one) { return one.system_id == taken.system_id && is_on_the_way(line, one); };
    tool->expire(fulls_to_keep(backups, node.settings.dynamic.backup.keep, retention, now, serves));
  });
  return {taken.label, taken.type, taken.has_damaged_pages, unexpired};
}

// This also removes what a failed backup has left.
void expire(const Node& node, const ExpireOrder& order) {
  const system::Fd lock = node.lock("backup");
  const auto tool = backup_tool(node);
  const std::vector<Backup> backups = tool->stanza().backups;
  const auto oldest = std::ranges::find(backups, order.oldest_kept, &Backup::label);
  if (oldest == backups.end() || oldest->type != "full" || !oldest->flaw().empty())
    throw Failure(fmt::format("{} is no longer a usable full backup, so nothing was expired", order.oldest_kept));
  tool->expire(static_cast<std::size_t>(std::ranges::count(oldest, backups.end(), "full", &Backup::type)));
}

// Ignores a standby's address: a caller of a routine step must not be able to make this member connect to another host.
Taken take_from_primary(const Node& node, TakeOrder order) {
  order.lent.clear();
  return take(node, order);
}

}  // namespace

std::vector<StepWork> backup_steps() {
  return {{step::kDescribeBackupTool, describe_tool},
          {step::kDescribePrimary, describe_primary},
          {step::kFlushArchive, flush_archive},
          {step::kAwaitArchive, await_archive},
          {step::kTryRepository, try_repository},
          {step::kSurveyRepository, survey},
          {step::kTakeBackup, take_from_primary},
          {step::kTakeBackupFromStandby, take},
          {step::kNoteMembers, note_members},
          {step::kExpireBackups, expire},
          {step::kSaveConfiguration, save_configuration},
          {step::kLendData, lend},
          {step::kEndLending, end_lending},
          {step::kTellRepository, tell_repository},
          {step::kConfigureBackupTool, configure_tool},
          {step::kEnrolUpgraded, enrol_upgraded},
          {step::kEnrolInRepository, enrol}};
}

}  // namespace matriarch::operations
