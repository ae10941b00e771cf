#include "operations/steps/table/search.hpp"

#include "model/timestamp.hpp"
#include "operations/steps/backup/archived_wal.hpp"
#include "operations/steps/table/history.hpp"
#include "operations/steps/table/naming.hpp"

namespace matriarch::operations::one_table {
namespace {

using model::Lsn;

DatabaseToday describe_database(Session& session, const std::string& database, const TableName& name) {
  const std::string table = sql_literal(name.table), schema = sql_literal(name.schema);
  const Words own = session
                        .ask(fmt::format("SELECT oid, hashname({})::oid FROM pg_database "
                                         "WHERE datname = current_database()",
                                         table))
                        .at(0);
  DatabaseToday today{oid_in(own[0]), database, oid_in(own[1])};
  today.takes_any_schema = name.schema.empty();
  for (const Words& row : session.ask(fmt::format(R"(
SELECT oid, hashname(nspname)::oid, format('%I.%I.%I', current_database(), nspname, {0})
FROM (SELECT oid, nspname FROM pg_namespace WHERE nspname !~ '^pg_' AND {1} IN ('', nspname)
  UNION ALL SELECT 0, {1}::name WHERE {1} <> '') schemas)",
                                                  table, schema))) {
    if (row[0] != "0") today.in_schema[oid_in(row[0])] = row[2];
    today.in_schema_named[oid_in(row[1])] = row[2];
  }
  for (const TableInCopy& found : tables_named(session, name)) {
    LivingTable& living = today.tables.emplace_back(LivingTable{found.oid, found.name, {}});
    for (const Words& row : session.ask(fmt::format(
             "SELECT oid, relfilenode FROM pg_class WHERE relkind = 'r' AND oid IN ({})", tree_of(found.oid))))
      living.files[oid_in(row[0])] = {today.oid, oid_in(row[1])};
  }
  return today;
}

std::vector<DatabaseToday> describe_databases(const Node& node, const TableSearch& search) {
  const TableName name = read_name(node.login(), search);
  std::vector<DatabaseToday> databases;
  in_each_database(node.login(), std::bind_front(&Node::login, &node), name,
                   [&](Session& session, const std::string& database) {
                     databases.push_back(describe_database(session, database, name));
                   });
  if (databases.empty())
    throw Failure(fmt::format(
        "database {} does not exist. If it was dropped, use `restore --to TIME --beside DIRECTORY`", name.database));
  return databases;
}

// One session at a time: a cluster may have more databases than free connections.
auto asker_of_catalogs(const Node& node) {
  struct Open {
    std::string database;
    std::optional<Session> session;
  };
  return [&node, open = std::make_shared<Open>()](const DatabaseToday& database, Oid relation) {
    if (std::exchange(open->database, database.name) != database.name) open->session.emplace(node.login(database.name));
    return !open->session->ask(fmt::format("SELECT FROM pg_class WHERE oid = {}", relation)).empty();
  };
}

// Returns the name of a WAL file in that span that is missing from the archive, if any.
std::string read_span(const ArchivedLine& wal, const WalDump& dump, const Words& managers, Lsn from, Lsn to,
                      History& history) {
  std::string gap;
  for (Lsn at = from; at < to; at = wal.contents().after(at)) {
    tell_progress(fmt::format("searching the WAL, file {} of {}",
                              (at.value - from.value) / wal.contents().segment_size + 1,
                              (to.value - from.value) / wal.contents().segment_size));
    if (!wal.has_file(at)) {
      gap = wal.file(at);
      continue;
    }
    const Lsn next = wal.contents().after(at);
    Words files{wal.file(at)};
    if (wal.has_file(next)) files.push_back(wal.file(next));
    dump.each_line(files, managers, [&](std::string_view line) { history.take(line, next); });
  }
  return gap;
}

bool has_large_mishap(const Namesake& namesake) {
  return std::ranges::any_of(namesake.mishaps, &Mishap::is_large);
}

}  // namespace

// Reads the WAL from one backup to the next, newest first. It therefore knows every table of that name that has existed
// since the backup from which the recovery will start.
Namesakes search_table(const Node& node, const TableSearch& search) {
  std::vector<DatabaseToday> databases = describe_databases(node, search);
  const bool one_lives = std::ranges::any_of(databases, [](const DatabaseToday& one) { return !one.tables.empty(); });
  const Words managers =
      one_lives ? Words{"Storage", "Standby", "Heap", "Transaction"} : Words{"Storage", "Transaction"};
  const auto tool = backup_tool_with_own_wal(node);
  Archive archive{.contents = tool->contents(search.primary.system_id)};
  archive.contents.segment_size = search.primary.segment_size;
  const ArchivedLine wal(archive, tool->line(archive.contents, {search.primary.timeline}));
  // At the beginning of a file, the position is just past the file's header.
  constexpr std::uint64_t kHeaderOfFile = 40;
  if (wal.end().value + kHeaderOfFile < search.primary.position.value)
    throw Failure("the newest WAL is neither in the archive nor in pg_wal. Repeat the command");
  const WalDump dump = dump_of_archive(node, *tool, archive.contents);
  History history(std::move(databases), {dump.record, asker_of_catalogs(node)});
  const auto since = model::parse_timestamp(search.since);
  Namesakes found;
  Lsn to = wal.end();
  for (const Backup& backup : archive.contents.backups | std::views::reverse) {
    if (!is_on_the_way(wal.line(), backup) || !backup.flaw().empty()) continue;
    const Lsn from = std::min(to, archive.contents.start_of(backup.start));
    if (std::string gap = read_span(wal, dump, managers, from, std::exchange(to, from), history); found.gap.empty())
      found.gap = std::move(gap);
    found.all = history.namesakes();
    found.searched_since = model::format_timestamp(backup.ended, {}, ' ');
    if (since ? backup.ended <= *since : std::ranges::any_of(found.all, has_large_mishap)) break;
  }
  if (found.searched_since.empty()) throw Failure("the repository has no valid backup. See `backup list`");
  return found;
}

}  // namespace matriarch::operations::one_table
