// Recoveries: beside the cluster, on trial, and in its place.
#include "model/quantity.hpp"
#include "model/timestamp.hpp"
#include "operations/steps/data_files.hpp"
#include "operations/steps/places.hpp"
#include "operations/steps/recovered.hpp"
#include "operations/steps/recovery.hpp"
#include "operations/steps/steps.hpp"
#include "postgres/files/config_files.hpp"
#include "postgres/formats/conninfo.hpp"
#include "system/fd.hpp"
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

Reached where_it_stands(const PrivateServer& server, const RecoveryPlan& plan) {
  return {plan.backup.label, server.psql_command(),
          plan.last_commit ? model::format_timestamp(*plan.last_commit, {}, ' ') : ""};
}

// ---- beside the cluster ----

// A tablespace that the member has dropped since is made again where it was, outside of `home`.
Words made_elsewhere(const Node& node, const PrivateServer& server, const fs::path& home) {
  Words directories;
  const auto own = links_of(node.data());
  for (const auto& link : links_of(server.data)) {
    const fs::path& place = link.second;
    const bool is_own = std::ranges::any_of(own, [&](const auto& one) { return one.second == place; });
    if (is_own || !fs::exists(place) || place.native().starts_with((home / "").native())) continue;
    for (const auto& entry : fs::directory_iterator(place)) {
      if (is_tablespace_of(major_version_in(server.data), entry.path().filename().native()))
        directories.push_back(entry.path());
    }
  }
  return directories;
}

// The recovery is ended, because a paused one keeps the locks of open transactions, such as the DROP TABLE.
Reached recover_beside(Recovery& recovery, PrivateServer& server) {
  // For whoever starts it by hand.
  must(postgres::append_lines(server.data / "postgresql.conf", {}));
  must(postgres::append_lines(server.data / "postgresql.auto.conf",
                              {"archive_mode = off", "max_logical_replication_workers = 0"}));
  recovery.replay(server, false);
  Reached reached = where_it_stands(server, recovery.plan());
  recovery.finish(server, {.original_lives = true});
  return reached;
}

void require_fit_for_socket(const fs::path& home) {
  constexpr std::size_t kLongest = 107 - std::string_view("/.s.PGSQL.5432").size();
  const auto is_odd = [](unsigned char c) { return c < ' ' || c == ',' || c == '\\'; };
  if (home.native().size() > kLongest || std::ranges::any_of(home.native(), is_odd))
    throw Failed(fmt::format(
        "{} cannot hold a server's socket: name a directory of at most {} bytes, without commas and backslashes",
        home.string(), kLongest));
}

Reached restore_beside(const Node& node, const Aim& aim) {
  const fs::path home = real_path(aim.directory);
  require_fit_for_socket(home);
  if (fs::exists(home) && !fs::is_empty(home)) throw Failed(home.string() + " is not empty: name a new directory");
  if ((home / "").string().starts_with((node.data() / "").string()))
    throw Failed(home.string() + " is inside the data directory");
  Recovery recovery(node, aim);
  recovery.require_free_tablespaces(true);
  if (const auto made = system::make_private_directory(home); !made)
    throw Failed(made.error().message() + ": PostgreSQL's user must be able to write there");
  require_room(home, recovery.plan().backup.bytes);
  recovery.room_for_others = 128U << 20U;
  PrivateServer server{node.bin_dir(), home / "data", home, node.settings.postgresql.superuser.username};
  Reached reached;
  const std::string failure = failure_of([&] {
    recovery.fetch(server.data, home / "tablespaces");
    reached = recover_beside(recovery, server);
  });
  if (!failure.empty()) {
    server.stop("immediate");
    for (const char* ours : {"data", "tablespaces", "log", "pg_hba.conf", "postgresql.conf"}) remove_ours(home / ours);
    throw Failed(failure);
  }
  reached.elsewhere = fmt::format("{}", fmt::join(made_elsewhere(node, server, home), ", "));
  reached.stop = fmt::format("{} stop -D {}", shell_quoted(server.bin_dir / "pg_ctl"), shell_quoted(server.data));
  return reached;
}

// Files are also missing while the repository is not mounted, or when the backup expires. So it must fail twice, and
// be listed before and after the second time.
void fetch_for_trial(Recovery& recovery, const fs::path& data, const fs::path& tablespaces) {
  const auto fetch = [&] { recovery.fetch(data, tablespaces); };
  const std::string& label = recovery.plan().backup.label;
  const auto require_listed = [&] {
    if (std::ranges::count(recovery.tool().stanza().backups, label, &Backup::label) == 0)
      throw Failed("the repository has no backup " + label + " any more: is it mounted, or has that one expired?");
  };
  std::string failure = failure_of(fetch);
  if (tells_of_bad_file(failure)) {
    require_listed();
    failure = failure_of(fetch);
    require_listed();
  }
  if (!failure.empty()) throw Failed(failure);
}

// Not the room here, the network or the archive: the backup's own files are missing or wrong.
bool blames_the_backup(const std::string& failure) {
  const auto has = [&](const char* words) { return failure.find(words) != std::string::npos; };
  if (!failure.starts_with(kUnreadable)) return failure.starts_with("pgbackrest") && tells_of_bad_file(failure);
  return has("invalid page") || has("could not read block") || has("could not open file");
}

Reached verify(const Node& node, const Aim& aim) {
  const system::Fd lock = node.lock("verification");
  const fs::path scratch = node.data() += ".verify";
  PrivateServer server{node.bin_dir(), scratch / "data", node.run_directory / "verify",
                       node.settings.postgresql.superuser.username};
  const auto clear = [&] {
    server.stop("immediate");
    remove_ours(scratch);
  };
  clear();
  Reached reached;
  Recovery recovery(node, aim);
  const Backup backup = recovery.plan().backup;
  recovery.require_free_tablespaces(true);
  const std::string failure = failure_of([&] {
    // Nobody watches it, and the member's own server writes to the same disk.
    recovery.room_for_others = std::min<std::uint64_t>(fs::space(scratch.parent_path()).capacity / 10, 8ULL << 30U);
    require_room(scratch.parent_path(), recovery.plan().backup.bytes + recovery.room_for_others);
    fetch_for_trial(recovery, server.data, scratch / "tablespaces");
    reached = recover_beside(recovery, server);
    read_every_row(server);
  });
  server.stop("immediate");
  // Not before the replay: then the links are the backup's, and lead to the places of then.
  for (const std::string& directory : reached.backup.empty() ? Words() : made_elsewhere(node, server, scratch))
    remove_ours(directory);
  clear();
  if (failure.empty()) return reached;
  if (!blames_the_backup(failure)) throw Failed(failure);
  const std::string unnoted = failure_of([&] { recovery.tool().note_failed_trial(backup); });
  throw Failed(fmt::format(
      "the backup {} is damaged{}: take a full one.\n{}", backup.label,
      unnoted.empty() ? ", and counts no more"
                      : ", and the repository takes no note of that, so remove it with `pgbackrest expire --set`",
      failure));
}

// ---- in place ----

PrivateServer server_in_place(const Node& node) {
  return {node.bin_dir(), node.data(), node.run_directory / "restore", node.settings.postgresql.superuser.username};
}

std::string suffix_in(const Aim& aim) {
  return fmt::format(".before-restore-{}", aim.began);
}

// Without a primary nobody knows which member has the newest data.
bool keeps_its_data(const Node& node, const Aim& aim) {
  return aim.primary == node.settings.name.text || aim.without_primary;
}

KeptData check_restore(const Node& node, const Aim& aim) {
  Recovery recovery(node, aim);
  const Backup& backup = recovery.plan().backup;
  if (std::ranges::count(recovery.tool().stanza().backups, backup.label, &Backup::label) == 0)
    throw Failed("its repository lacks the backup " + backup.label + ": all members must reach the same one");
  require_no_mount_in_state(node.data());
  const fs::path on_its_disk = fs::exists(node.data()) ? node.data() : node.data().parent_path();
  recovery.require_free_tablespaces(false, node.data());
  if (!keeps_its_data(node, aim)) return {};
  require_movable(node.data());
  std::uint64_t left = backup.bytes;
  for (const auto& [link, place] : links_of(node.data())) {
    if (!fs::exists(place)) continue;
    const std::uint64_t bytes = bytes_in(place);
    require_room(place, bytes);
    if (link != "pg_wal" && fs::space(place).capacity != fs::space(node.data()).capacity) left -= std::min(left, bytes);
  }
  require_room(on_its_disk, left);
  Words kept;
  for (const fs::path& place : places_aside(node, suffix_in(aim))) kept.push_back(place);
  return {fmt::format("{}", fmt::join(kept, ", "))};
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

Nothing undo_restore(const Node& node, const Aim& aim) {
  server_in_place(node).stop("immediate");
  give_up_restoring(node);
  move_back(node, suffix_in(aim));
  return {};
}

Nothing remove_restored_files(const Node& node, const Nothing& /*nothing*/) {
  remove_discarded(node);
  return {};
}

// After a kill the server may be gone, or on its way to the end again. Release 0.2.0 had no plan, and another end.
void come_to_the_end(const Node& node, Recovery& recovery, const Aim& aim) {
  PrivateServer server = server_in_place(node);
  if (aim.plan && recovery.is_at_end(server)) return;
  server.stop();
  if (!aim.plan && !has_been_promoted(server)) recovery.fetch_in_place();
  recovery.replay(server, true);
}

Nothing measure_end(const Node& node, const Aim& aim) {
  Recovery recovery(node, aim);
  come_to_the_end(node, recovery, aim);
  return {};
}

NewTimeline end_recovery(const Node& node, const Aim& aim) {
  PrivateServer server = server_in_place(node);
  Recovery recovery(node, aim);
  come_to_the_end(node, recovery, aim);
  const Words warnings = recovery.finish(server, {.serves_cluster = true, .expiries = aim.expiries});
  server.stop();
  // The standbys find the new timeline sooner by this. What fails is left to the archiver, which `status` watches.
  tell_progress(failure_of([&] { push_waiting_wal(node, recovery.tool(), node.data()); }));
  return {warnings, control_of(server.bin_dir, server.data).checkpoint_timeline.value};
}

Nothing restore_standby(const Node& node, const Aim& aim) {
  stop_server(node.bin_dir(), node.data());
  if (aim.without_primary) move_aside(node, suffix_in(aim));
  const auto tool = backup_tool(node);
  restore_own_data(node, *tool, {.label = aim.backup});
  if (aim.new_timeline != 0)
    put_on_timeline(node, *tool, tool->contents(aim.system_id), aim.backup, {aim.new_timeline});
  return {};
}

// So that a restore which went too far back can be followed by one to any later time.
Nothing archive_kept_wal(const Node& node, const Aim& aim) {
  push_waiting_wal(node, *backup_tool(node), node.data() += suffix_in(aim));
  return {};
}

}  // namespace

void restore_standby_of(const Node& node, const std::string& conninfo) {
  if (!fs::exists(node.data() / "postgresql.auto.conf"))
    throw Failed("this member has no configuration files yet, and only the primary has today's");
  Login source = postgres::parse_conninfo(conninfo).value_or(Login());
  source["replication"] = "true";
  const Words identity = ask(source, "IDENTIFY_SYSTEM").at(0);
  Aim aim;
  aim.system_id = identity.at(0);
  aim.timeline = static_cast<std::uint32_t>(std::stoul(identity.at(1)));
  aim.segment_size =
      static_cast<std::uint64_t>(model::parse_integer(ask_one(source, "SHOW wal_segment_size"), "B").value());
  Recovery recovery(node, aim);
  // A standby that reads the archive turns to the newest timeline there.
  if (const auto all = recovery.archive().contents.timelines();
      !all.empty() && *all.rbegin() > recovery.archive().present)
    throw Failed(fmt::format("it would follow timeline {}, which another server has archived", *all.rbegin()));
  const Backup backup = backup_for_standby(recovery.archive());
  if (model::bytes_behind(backup.stop, model::parse_lsn(identity.at(2)).value()) >
      std::max<std::uint64_t>(backup.bytes, 1U << 30U))
    throw Failed("more WAL was written since the last backup than a new copy is large");
  restore_own_data(node, recovery.tool(), backup);
  put_on_timeline(node, recovery.tool(), recovery.archive().contents, backup.label, recovery.archive().present);
}

std::vector<StepWork> restore_steps() {
  return {{step::kPlanRecovery, plan_step},
          {step::kVerifyBackup, verify},
          {step::kRestoreBeside, restore_beside},
          {step::kCheckRestore, check_restore},
          {step::kRestorePrimary, restore_in_place},
          {step::kUndoRestore, undo_restore},
          {step::kRemoveDiscarded, remove_restored_files},
          {step::kMeasureEnd, measure_end},
          {step::kEndRecovery, end_recovery},
          {step::kRestoreStandby, restore_standby},
          {step::kArchiveKeptWal, archive_kept_wal}};
}

}  // namespace matriarch::operations
