// The plan of a recovery, and an in-place restore.

#include "model/quantity.hpp"
#include "operations/steps/places.hpp"
#include "operations/steps/restore/recovery.hpp"
#include "operations/steps/steps.hpp"
#include "postgres/files/data_directory.hpp"
#include "postgres/formats/conninfo.hpp"
#include "system/disk_space.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

Planned plan_step(const Node& node, const Aim& aim) {
  try {
    return {.plan = written(Recovery(node, aim).plan())};
  } catch (const BeyondArchive& beyond) {
    return {.beyond = beyond.what()};
  }
}

PrivateServer server_in_place(const Node& node) {
  return {node.bin_dir(), node.data(), node.run_directory / "restore", node.settings.postgresql.superuser.username};
}

std::string suffix_in(const Aim& aim) {
  return fmt::format(".before-restore-{}", aim.began);
}

// Whether this member moves its data aside. The primary does. Without a primary all members do, since it is not known
// whose data is newest.
bool keeps_its_data(const Node& node, const Aim& aim) {
  return aim.primary == node.settings.name.text || aim.without_primary;
}

KeptData check_restore(const Node& node, const Aim& aim) {
  Recovery recovery(node, aim);
  const Backup& backup = recovery.plan().backup;
  if (!recovery.tool().has_whole(backup.label))
    throw Failure("this member's repository does not have backup " + backup.label +
                  ": all members must use the same repository");
  require_no_mount_in_state(node.data());
  if (const fs::path wal = node.data() / "pg_wal"; fs::is_symlink(wal) && !fs::exists(wal))
    throw Failure(fmt::format(
        "pg_wal is a link to {}, which does not exist: mount its disk, or create that directory for PostgreSQL's user",
        real_path(wal).string()));
  const fs::path on_its_disk = fs::exists(node.data()) ? node.data() : node.data().parent_path();
  recovery.require_free_tablespaces(false, node.data());
  const bool has_lost_files = !fs::exists(node.config_paths().auto_conf());
  if (!keeps_its_data(node, aim)) return {"", has_lost_files};
  require_movable(node.data());
  std::uint64_t left = backup.bytes;
  for (const auto& [link, place] : links_of(node.data())) {
    if (!fs::exists(place)) continue;
    const std::uint64_t bytes = bytes_in(place);
    require_room(place, bytes);
    if (link != "pg_wal" && system::storage_pool_of(place) != system::storage_pool_of(node.data()))
      left -= std::min(left, bytes);
  }
  require_room(on_its_disk, left);
  Words kept;
  for (const fs::path& place : places_aside(node, suffix_in(aim))) kept.push_back(place);
  return {joined(kept, ", "), has_lost_files};
}

Reached restore_in_place(const Node& node, const Aim& aim) {
  PrivateServer server = server_in_place(node);
  Recovery recovery(node, aim);
  const RecoveryPlan& planned = recovery.plan();
  server.stop();
  move_aside(node, suffix_in(aim));
  recovery.fetch_in_place();
  recovery.replay(server, true);
  return where_it_stands(server, planned);
}

void undo_restore(const Node& node, const Aim& aim) {
  server_in_place(node).stop("immediate");
  give_up_restoring(node);
  move_back(node, suffix_in(aim));
}

// After a kill, the server may be gone, or replaying towards the end again.
void come_to_the_end(const Node& node, Recovery& recovery) {
  PrivateServer server = server_in_place(node);
  if (recovery.is_at_end(server)) return;
  server.stop();
  recovery.replay(server, true);
}

void measure_end(const Node& node, const Aim& aim) {
  Recovery recovery(node, aim);
  come_to_the_end(node, recovery);
}

NewTimeline end_recovery(const Node& node, const Aim& aim) {
  PrivateServer server = server_in_place(node);
  Recovery recovery(node, aim);
  come_to_the_end(node, recovery);
  const Words warnings = recovery.finish(server, {.serves_cluster = true, .expiries = aim.expiries});
  server.stop();
  // This lets the standbys find the new timeline sooner. What fails is left to the archiver, which `status` monitors.
  tell_progress(failure_of([&] { push_waiting_wal(node, recovery.tool(), node.data()); }));
  return {warnings, control_of(server.bin_dir, server.data).checkpoint_timeline.value};
}

void owe_copy(const Node& node) {
  if (!fs::exists(node.data())) must(system::make_private_directory(node.data()));
  must(system::write_atomically(node.data() / postgres::kCopyOwed, ""));
}

// Waits for over a minute: an archiver that has failed sleeps that long, even if the repository is back sooner.
Contents await_new_timeline(BackupTool& tool, const Aim& aim) {
  Contents contents;
  for (auto wait = waiting(75s, 2s); wait.again();) {
    contents = tool.contents(aim.system_id);
    if (has_beginning_of({aim.new_timeline}, tool, contents)) break;
    wait.tell(fmt::format("waiting for the primary to archive the first WAL of timeline {}", aim.new_timeline));
  }
  return contents;
}

void restore_standby(const Node& node, const Aim& aim) {
  stop_server(node.bin_dir(), node.data());
  if (aim.without_primary) move_aside(node, suffix_in(aim));
  const auto tool = backup_tool(node);
  if (!tool->has_whole(aim.backup) && !tool->stanza().backups.empty()) {
    tell_progress("backup " + aim.backup + " no longer exists, so this member will be reinitialized");
    give_up_restoring(node);
    owe_copy(node);
    fs::remove(node.data() += postgres::kControlFile);
    must(system::sync_path(node.data() / (fs::exists(node.data() / "global") ? "global" : "")));
    return;
  }
  restore_own_data(node, *tool, {.label = aim.backup});
  put_on_timeline(node, *tool, await_new_timeline(*tool, aim), aim.backup, {aim.new_timeline});
}

// So that a restore which went too far back can be followed by one to any later time.
void archive_kept_wal(const Node& node, const Aim& aim) {
  push_waiting_wal(node, *backup_tool(node), node.data() += suffix_in(aim));
}

}  // namespace

void restore_standby_of(const Node& node, const std::string& conninfo) {
  if (!fs::exists(node.data() / "postgresql.auto.conf"))
    throw Failure("this member has no configuration files yet, and only the primary has the current ones");
  give_up_restoring(node);  // the next replica method must find what an interrupted attempt has left
  Login source = postgres::parse_conninfo(conninfo).value_or(Login());
  source["replication"] = "true";
  const Words identity = ask(source, "IDENTIFY_SYSTEM").at(0);
  Aim aim;
  aim.system_id = identity.at(0);
  aim.timeline = static_cast<std::uint32_t>(std::stoul(identity.at(1)));
  aim.segment_size =
      static_cast<std::uint64_t>(model::parse_integer(ask_one(source, "SHOW wal_segment_size"), "B").value());
  Recovery recovery(node, aim);
  // A standby that reads the archive switches to the newest timeline there.
  if (const auto all = recovery.archive().contents.timelines();
      !all.empty() && *all.rbegin() > recovery.archive().present)
    throw Failure(
        fmt::format("the standby would follow timeline {}, which another server has archived", *all.rbegin()));
  const Backup backup = backup_for_standby(recovery.archive());
  if (model::bytes_behind(backup.stop, model::parse_lsn(identity.at(2)).value()) >
      std::max<std::uint64_t>(backup.bytes, 1U << 30U))
    throw Failure("the WAL written since the last backup is larger than a new base backup would be");
  owe_copy(node);
  restore_own_data(node, recovery.tool(), backup);
  put_on_timeline(node, recovery.tool(), recovery.archive().contents, backup.label, recovery.archive().present);
}

std::vector<StepWork> restore_steps() {
  return {{step::kPlanRecovery, plan_step},           {step::kCheckRestore, check_restore},
          {step::kRestorePrimary, restore_in_place},  {step::kUndoRestore, undo_restore},
          {step::kRemoveDiscarded, remove_discarded}, {step::kMeasureEnd, measure_end},
          {step::kEndRecovery, end_recovery},         {step::kRestoreStandby, restore_standby},
          {step::kArchiveKeptWal, archive_kept_wal}};
}

}  // namespace matriarch::operations
