// One table back: the search for its moment, a copy of the cluster at that moment, and the table out of that copy.
#include "operations/model/table_steps.hpp"

#include "operations/steps/restore/beside.hpp"
#include "operations/steps/steps.hpp"
#include "operations/steps/table/naming.hpp"
#include "operations/steps/table/search.hpp"
#include "operations/steps/table/transfer.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace one_table {
namespace {

// A failed attempt leaves the copy, and the next need not fetch it again.
struct CopyNote {
  std::string end, superuser;
};
BOOST_DESCRIBE_STRUCT(CopyNote, (), (end, superuser))

// Only this command makes a directory of that name, so one that is left there may be replaced.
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

PrivateServer run_copy(const Node& node, const Aim& aim) {
  Recovery recovery(node, aim);
  recovery.is_like_drill = true;
  if (auto server = finished_copy(node, aim)) {
    server->stop();
    recovery.replay(*server, false);
    return *server;
  }
  if (is_beside_directory(aim.directory)) remove_beside(node, aim);
  const fs::path parent = fs::path(aim.directory).parent_path();
  if (!fs::is_directory(parent)) throw Failure(parent.string() + " is no directory: make it, for PostgreSQL's user");
  recovery.room_for_others = room_for_member(parent);
  const PrivateServer server = recover_into(node, recovery, aim.directory);
  must(system::write_atomically(server.home / kNoteOfWholeCopy,
                                json::serialize(encode(CopyNote{end_of_plan(aim), server.user}))));
  return server;
}

void require_primary(const Node& node) {
  if (ask_one(node.login(), "SELECT pg_is_in_recovery()") == "t")
    throw Failure("this member is not the primary any more: repeat the command");
}

RestoredCopy restore_copy(const Node& node, const TableOrder& order) {
  const system::Fd lock = node.lock("table");
  const TableName name = read_name(node.login(), order);
  const PrivateServer server = run_copy(node, aim_at_copy(node, order));
  RestoredCopy copy{server.home, server.psql_command(), {}};
  in_each_database(server.login(), std::bind_front(&PrivateServer::login, &server), name,
                   [&](Session& session, const std::string&) {
                     put_tables_back(session);
                     copy.tables.append_range(tables_named(session, name, order.oid));
                   });
  return copy;
}

RestoredTable bring_table_back(const Node& node, const TableOrder& order) {
  const system::Fd lock = node.lock("table");
  require_primary(node);
  const Aim aim = aim_at_copy(node, order);
  const auto server = finished_copy(node, aim);
  if (!server) throw Failure("the restored copy is gone, or another command has replaced it");
  if (!has(node.databases(), order.database))
    throw Failure(fmt::format("there is no database {} any more: create it, and repeat this", order.database));
  const Original original =
      read_original(*server, order.database, order.oid, [&] { fs::remove(server->home / kNoteOfWholeCopy); });
  RestoredTable restored = transfer(node, *server, original, order);
  std::string left;
  const std::string failure = failure_of([&] { left = remove_beside(node, aim).kept_in; });
  if (!failure.empty() || !left.empty())
    restored.warnings.push_back(fmt::format("{} was not removed: {}", aim.directory, failure.empty() ? left : failure));
  return restored;
}

}  // namespace
}  // namespace one_table

std::vector<StepWork> table_steps() {
  return {{step::kSearchTable, one_table::search_table},
          {step::kRestoreCopy, one_table::restore_copy},
          {step::kBringTableBack, one_table::bring_table_back}};
}

}  // namespace matriarch::operations
