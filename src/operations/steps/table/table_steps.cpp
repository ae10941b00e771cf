// Restoring one table: finding the recovery target, recovering a temporary instance to that target, and copying the
// table out of it.
#include "operations/model/table_steps.hpp"

#include "model/shell_word.hpp"
#include "model/visible_text.hpp"
#include "operations/steps/restore/beside.hpp"
#include "operations/steps/steps.hpp"
#include "operations/steps/table/large_objects.hpp"
#include "operations/steps/table/naming.hpp"
#include "operations/steps/table/publications.hpp"
#include "operations/steps/table/search.hpp"
#include "operations/steps/table/transfer.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace one_table {
namespace {

// A failed attempt keeps the temporary instance, so that the next attempt need not fetch it again.
struct CopyNote {
  std::string end, superuser;
};
BOOST_DESCRIBE_STRUCT(CopyNote, (), (end, superuser))

// Only this command creates a directory of that name, so a leftover one may be replaced.
Aim aim_at_copy(const Node& node, const TableOrder& order) {
  Aim aim = order.aim;
  aim.directory = aim.directory.empty() ? node.data() += ".table" : real_path(aim.directory) / "matriarch.table";
  return aim;
}

std::string end_of_plan(const Aim& aim) {
  const WrittenPlan plan = aim.plan.value_or(WrittenPlan());
  return fmt::format("{} {} {} {}", aim.system_id, plan.backup, plan.timeline, plan.last_record);
}

std::optional<PrivateServer> finished_copy(const Node& node, const Aim& aim) {
  const fs::path home = aim.directory, file = home / kNoteOfWholeCopy;
  if (!fs::exists(file)) return std::nullopt;
  const auto note = decode<CopyNote>(read_json_file(file).as_object());
  if (note.end != end_of_plan(aim)) return std::nullopt;
  return PrivateServer{node.bin_dir(), home / "data", home, note.superuser};
}

void note_whole_copy(const PrivateServer& server, const Aim& aim) {
  must(system::write_atomically(server.home / kNoteOfWholeCopy,
                                json::serialize(encode(CopyNote{end_of_plan(aim), server.user}))));
}

PrivateServer run_copy(const Node& node, const Aim& aim) {
  Recovery recovery(node, aim, backup_tool_with_own_wal(node));
  recovery.is_like_drill = true;
  if (auto server = finished_copy(node, aim)) {
    server->stop();
    recovery.replay(*server, false);
    return *server;
  }
  if (is_beside_directory(aim.directory)) remove_beside(node, aim);
  const fs::path parent = fs::path(aim.directory).parent_path();
  if (!fs::is_directory(parent))
    throw Failure(parent.string() + " is not a directory. Create it, owned by PostgreSQL's user");
  recovery.room_for_others = room_for_member(parent);
  const PrivateServer server = recover_into(node, recovery, aim.directory);
  note_whole_copy(server, aim);
  return server;
}

bool is_primary(const Node& node) {
  std::string recovers;
  return failure_of([&] { recovers = ask_one(node.login(), "SELECT pg_is_in_recovery()"); }).empty() && recovers == "f";
}

void require_primary(const Node& node) {
  if (!is_primary(node)) throw Failure("PostgreSQL is not running as a primary on this member");
}

void note_event(const std::string& kind, const char* detail, const std::string& text) {
  tell_event(kind, {{"operation", "restore --table"}, {detail, model::on_one_line(text)}});
}

// Only completed WAL files are read, and only a later commit proves that they contain everything up to a given time.
void finish_wal_file(const Node& node) {
  ask(node.login(), "SET synchronous_commit = local; SELECT txid_current()");
  ask(node.login(), "SELECT pg_switch_wal()");
}

TablePlan plan_table(const Node& node, const TableOrder& order) {
  const TableName name = read_name(node.login(), order);
  TablePlan plan{written(Recovery(node, order.aim, backup_tool_with_own_wal(node)).plan()),
                 aim_at_copy(node, order).directory,
                 {}};
  in_each_database(
      node.login(), std::bind_front(&Node::login, &node), name, [&](Session& session, const std::string& database) {
        for (const std::string& one : wide_publications(session, sql_literal(name.schema) + " IN ('', nspname)"))
          plan.publications.push_back(fmt::format("{} in database {}", one, database));
      });
  return plan;
}

RestoredCopy restore_copy(const Node& node, const TableOrder& order) {
  const system::Fd lock = node.lock("table");
  require_primary(node);
  const TableName name = read_name(node.login(), order);
  const Aim aim = aim_at_copy(node, order);
  note_event("operation_step", "what", fmt::format("restoring a temporary instance in {}", aim.directory));
  const PrivateServer server = run_copy(node, aim);
  RestoredCopy copy{server.psql_command(), {}};
  in_each_database(server.login(), std::bind_front(&PrivateServer::login, &server), name,
                   [&](Session& session, const std::string& database) {
                     free_tables(session);
                     for (TableInCopy& table : tables_named(session, name, order.oid)) {
                       table.size.append_range(shares_of(server.login(database), node.login(), database, table.oid));
                       copy.tables.push_back(std::move(table));
                     }
                   });
  return copy;
}

// The commit has waited only for synchronous standbys. Returns the standbys that lack it and have made no progress for
// some time.
Words await_standbys(const Node& node, const Words& standbys) {
  Session primary(node.login());
  const std::string committed = primary.ask_one("SELECT pg_current_wal_flush_lsn()");
  const std::string look = fmt::format(
      "SELECT application_name, least(flush_lsn, '{}') FROM pg_stat_replication WHERE flush_lsn IS NOT NULL",
      committed);
  Words lacking = standbys;
  Texts positions;
  for (auto wait = waiting(30s, 100ms); !lacking.empty() && wait.again();) {
    for (const Words& row : primary.ask(look)) {
      if (!has(lacking, row[0])) continue;
      if (row[1] == committed) std::erase(lacking, row[0]);
      if (model::parse_lsn(row[1]) <= model::parse_lsn(positions[row[0]])) continue;
      positions[row[0]] = row[1];
      wait.renew();
    }
    if (!lacking.empty()) wait.tell("waiting for the table to be replicated to " + joined(lacking, ", "));
  }
  return lacking;
}

// A column of any type may refer to a large object. So the temporary instance is kept if it has a large object that is
// missing or different in the live database.
std::string why_copy_is_needed(const Node& node, const PrivateServer& server, const std::string& database) {
  UnlikeObjects unlike;
  const std::string failure = failure_of([&] {
    Session copy(server.login(database)), living(node.login(database));
    unlike = compare_large_objects(copy, living);
  });
  if (!failure.empty()) return "the large objects could not be compared: " + failure;
  if (unlike.missing + unlike.changed == 0) return {};
  return fmt::format(
      "of the database's large objects at the recovery target, {} are still missing and {} now have different content. "
      "If the restored rows refer to any of them, export those from the temporary instance with \\lo_export",
      unlike.missing, unlike.changed);
}

RestoredTable bring_table_back(const Node& node, const TableOrder& order) {
  const system::Fd lock = node.lock("table");
  require_primary(node);
  const Aim aim = aim_at_copy(node, order);
  const auto server = finished_copy(node, aim);
  if (!server) throw Failure("the temporary instance was removed, or replaced by another command");
  // The cleanup of an interrupted command may have stopped the server between the steps of this command.
  if (!server_runs(server->bin_dir, server->data)) run_copy(node, aim);
  if (!has(node.databases(), order.database))
    throw Failure(fmt::format("database {} no longer exists. Create it, and repeat the command", order.database));
  const Original original = read_original(
      *server, order.database, order.oid,
      shares_of(server->login(order.database), node.login(), order.database, order.oid), [&](bool is_whole) {
        if (is_whole)
          note_whole_copy(*server, aim);
        else
          fs::remove(server->home / kNoteOfWholeCopy);
      });
  RestoredTable restored = transfer(node, *server, original, order);
  note_event(
      "operation_ended", "outcome",
      fmt::format("{} was restored in database {}, with {} rows", restored.name, restored.database, restored.rows));
  if (const Words lacking = await_standbys(node, order.standbys); !lacking.empty())
    restored.warnings.push_back(fmt::format(
        "the table has not been replicated to {} yet. If a standby that lacks it is promoted, repeat the command",
        joined(lacking, ", ")));
  if (const std::string why = why_copy_is_needed(node, *server, order.database); !why.empty()) {
    restored.warnings.push_back(why);
    restored.warnings.push_back(fmt::format(
        "the temporary instance stays on {0} until the next `restore --table`, or until you run `restore --beside {1} "
        "--member {0} --remove`. To connect to it, run `{2}` on that host as PostgreSQL's user",
        model::quoted_shell_word(node.settings.name.text), model::quoted_shell_word(aim.directory),
        server->psql_command()));
    return restored;
  }
  std::string left;
  const std::string failure = failure_of([&] { left = remove_beside(node, aim).kept_in; });
  if (!failure.empty() || !left.empty())
    restored.warnings.push_back(fmt::format("{} was not removed: {}", aim.directory, failure.empty() ? left : failure));
  return restored;
}

// Removes the temporary instance unless `may_stay` is set, and records an event. REQUIRES: the lock.
bool leave_copy(const Node& node, const Aim& aim, bool may_stay, std::string_view why) {
  if (!may_stay && is_beside_directory(aim.directory)) remove_beside(node, aim);
  std::error_code is_not_empty;
  fs::remove(aim.directory, is_not_empty);
  const bool stays = is_beside_directory(aim.directory);
  note_event("operation_failed", "outcome",
             stays ? fmt::format("{}; the temporary instance is kept in {}", why, aim.directory) : std::string(why));
  return stays;
}

CopyLeft give_table_up(const Node& node, const TableOrder& order) {
  const system::Fd lock = node.lock("table");
  const bool leads = is_primary(node);
  return {leads,
          leave_copy(node, aim_at_copy(node, order), leads, leads ? "the restore failed" : "the primary stopped")};
}

// Before version 14, a server does not notice during a statement that its client is gone. A commit that waits for a
// standby is left alone, or other sessions would see a commit that was not acknowledged.
void end_work(const Node& node, const TableOrder& order) {
  const system::Fd lock = node.lock("table");
  const Aim aim = aim_at_copy(node, order);
  const bool leads = is_primary(node);
  if (leads)
    ask(node.login(), fmt::format("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = {} "
                                  "AND usename = session_user AND wait_event IS DISTINCT FROM 'SyncRep'",
                                  sql_literal(kTransferSession)));
  if (leave_copy(node, aim, leads && fs::exists(fs::path(aim.directory) / kNoteOfWholeCopy),
                 "the command was interrupted"))
    stop_server(node.bin_dir(), fs::path(aim.directory) / "data");
}

}  // namespace
}  // namespace one_table

std::vector<StepWork> table_steps() {
  return {{step::kFinishWalFile, one_table::finish_wal_file},
          {step::kSearchTable, one_table::search_table},
          {step::kPlanTable, one_table::plan_table},
          {step::kRestoreCopy, one_table::restore_copy, one_table::end_work},
          {step::kLookForRoom, one_table::look_for_room},
          {step::kBringTableBack, one_table::bring_table_back, one_table::end_work},
          {step::kGiveTableUp, one_table::give_table_up}};
}

}  // namespace matriarch::operations
