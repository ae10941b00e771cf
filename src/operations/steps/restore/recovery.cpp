#include "operations/steps/restore/recovery.hpp"

#include <unistd.h>

#include <boost/algorithm/string/replace.hpp>
#include <fstream>
#include <thread>

#include "model/quantity.hpp"
#include "model/timestamp.hpp"
#include "operations/steps/backup/archived_wal.hpp"
#include "operations/steps/places.hpp"
#include "operations/steps/restore/backup_configuration.hpp"
#include "operations/steps/restore/inheritance.hpp"
#include "postgres/files/data_directory.hpp"
#include "postgres/files/local_files.hpp"
#include "postgres/files/stand_ins.hpp"
#include "postgres/files/tablespaces.hpp"
#include "postgres/formats/history_file.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/formats/wal_file.hpp"
#include "system/file.hpp"

namespace matriarch::operations {
namespace {

using Clock = std::chrono::steady_clock;

// How long a recovery waits for a repository that fails, or lacks a file that it has listed.
constexpr std::chrono::minutes kPatienceWithArchive{5};
constexpr int kAttemptsAtDamagedFile = 5;
// Inside the data directory, which may be a mount point.
constexpr const char *kRestoring = ".restoring", *kLinksOfBefore = ".restoring-links";

// Follows a recovering server's log. Only the log distinguishes a pause at the end from a pause for a limit that is too
// low, and a long record from a file that does not arrive.
class RecoveryLog {
 public:
  explicit RecoveryLog(const PrivateServer& server) : server_(server) {}

  void begin_anew() {
    file_ = std::ifstream(server_.home / "log");
    fetches_.clear();
    has_stopped = needs_higher_limits = archive_has_failed = false;
  }

  void read_on() {
    file_.clear();
    for (std::string part; std::getline(file_, part);) {
      line_ += part;
      if (!file_.eof()) take(std::exchange(line_, ""));
    }
  }

  // Why the recovery cannot make progress; empty if it may.
  std::string obstacle() const {
    if (fetches_.contains(newest_) && fetches_.at(newest_) > kAttemptsAtDamagedFile && !complaint_.empty())
      return fmt::format("archived WAL file {} is corrupt: {}", newest_, complaint_);
    if (failing_since_ && Clock::now() > *failing_since_ + kPatienceWithArchive)
      return fmt::format("no WAL has been received for {} minutes{}: {}", kPatienceWithArchive.count(),
                         newest_.empty() ? "" : " after " + newest_, failure_);
    return {};
  }

  std::string progress() const {
    return failing_since_ ? "waiting for the archive: " + failure_ : "replaying " + newest_;
  }

  bool has_stopped = false, needs_higher_limits = false, archive_has_failed = false;

 private:
  void take(const std::string& line) {
    const auto has = [&](const char* words) { return mentions(line, words); };
    constexpr std::string_view kFetched = "restored log file \"";
    has_stopped = has_stopped || has("recovery stopping");
    needs_higher_limits =
        needs_higher_limits || has("insufficient parameter settings") || has("is a lower setting than");
    if (const auto at = line.find(kFetched); at != std::string::npos) {
      note_fetched(line.substr(at + kFetched.size(), 24));
    } else if ((has("P00") && has("ERROR")) || (has("unable to find 0") && !has(".history"))) {
      failure_ = line;
      archive_has_failed = true;
      if (!failing_since_) failing_since_ = Clock::now();
    } else if (has("LOG:") && (has("invalid ") || has("incorrect ") || has("unexpected ") || has("contrecord"))) {
      complaint_ = line;
    }
  }

  void note_fetched(const std::string& file) {
    if (!postgres::is_wal_file(file) || ++fetches_[file] > 1) return;
    newest_ = file;
    complaint_.clear();
    failing_since_.reset();
  }

  const PrivateServer& server_;
  std::ifstream file_;
  std::map<std::string, int> fetches_;
  std::string line_, newest_, failure_, complaint_;
  std::optional<Clock::time_point> failing_since_;
};

// Raises max_connections and its like to what the primary had, as replay needs. False: they were high enough.
bool raise_limits(const model::ControlData& control, Texts& settings) {
  const Texts before = settings;
  for (const auto& [line, value] : control.settings) {
    if (!line.starts_with("max_")) continue;
    std::string& ours = settings[boost::replace_all_copy(line, "xact", "transaction")];
    if (model::parse_integer(ours) < model::parse_integer(value)) ours = value;
  }
  return settings != before;
}

// Gives a member that has lost its configuration files those of the backup. postgresql.auto.conf is moved last: until
// it is there, a repeated step starts this again.
void take_over_files(const Node& node, const fs::path& fetched) {
  Node there = node;
  there.work_elsewhere = node.work();
  there.settings.postgresql.data_dir = fetched;
  if (real_path(node.config_paths().config_directory) == node.data()) there.settings.postgresql.config_dir = fetched;
  set_configuration_aside(fetched);
  // The configuration may name them by their final path, too.
  for (const fs::path& entry : std::vector<fs::path>(fs::directory_iterator(fetched), {})) {
    const fs::path name = entry.filename(), place = node.data() / name;
    if (!postgres::is_local_file(name.native()) || name == kConfigurationOfBackup ||
        fs::exists(fs::symlink_status(place)))
      continue;
    fs::rename(entry, place);
    fs::create_symlink(place, entry);
  }
  must(postgres::append_lines(fetched / kConfigurationOfBackup / "left-out", take_over_configuration(there, false)));
  for (const bool is_last : {false, true}) {
    move_entries(fetched, node.data(), [&](const fs::path& entry) {
      return (entry.filename() == "postgresql.auto.conf") == is_last &&
             !fs::exists(fs::symlink_status(node.data() / entry.filename()));
    });
  }
}

bool lacks_role(std::string_view refusal) {
  return mentions(refusal, "FATAL:  role \"");
}

}  // namespace

Reached where_it_stands(const PrivateServer& server, const RecoveryPlan& plan) {
  return {plan.backup.label, server.psql_command(),
          plan.last_commit ? model::format_timestamp(*plan.last_commit, {}, ' ') : ""};
}

bool has_been_promoted(const PrivateServer& server) {
  return !postgres::look_at(server.data).has_recovery_signal && control_of(server.bin_dir, server.data).was_primary();
}

Recovery::Recovery(const Node& node, Aim aim) : Recovery(node, std::move(aim), backup_tool(node)) {}

Recovery::Recovery(const Node& node, Aim aim, std::unique_ptr<BackupTool> tool)
    : node_(node), aim_(std::move(aim)), tool_(std::move(tool)) {
  if (aim_.plan) plan_ = plan_from(*aim_.plan);
}

const Archive& Recovery::archive() {
  if (archive_) return *archive_;
  tell_progress("inspecting the repository");
  Archive archive{.contents = tool_->contents(aim_.system_id)};
  archive.present = tool_->timeline_of(aim_, archive.contents);
  if (aim_.segment_size != 0) archive.contents.segment_size = aim_.segment_size;
  for (const model::Timeline timeline : archive.contents.timelines()) {
    // Histories stay for ever, and most lead to WAL that has expired.
    const auto file = archive.contents.wal_files.lower_bound(fmt::format("{:08X}", timeline.value));
    const bool has_wal =
        file != archive.contents.wal_files.end() && file->starts_with(fmt::format("{:08X}", timeline.value));
    if (has_wal || timeline == archive.present) archive.lines.push_back(tool_->line(archive.contents, timeline));
  }
  archive.read = reader_of_archive(node_, *tool_, archive.contents);
  return archive_.emplace(std::move(archive));
}

const RecoveryPlan& Recovery::plan() {
  if (plan_) return *plan_;
  RecoveryPlan plan = plan_recovery(archive(), aim_);
  // The choice may rest on a cached comparison. If that no longer holds, all backups are compared again.
  if (!tool_->has_whole(plan.backup.label)) {
    tool_->stanza();
    archive_.reset();
    plan = plan_recovery(archive(), aim_);
  }
  plan.version = archive().contents.version;
  plan.new_tablespaces = tablespaces_made_by(archive(), plan);
  return plan_.emplace(std::move(plan));
}

// The replay uses each path as it was recorded, and treats whatever it finds there as its own files.
void Recovery::require_free_tablespaces(bool moves_those_of_backup, const fs::path& replaced) {
  std::set<fs::path> own;
  if (!replaced.empty()) {
    for (const auto& link : links_of(replaced)) own.insert(link.second);
  }
  const auto require_free = [&](const std::string& place, const std::string& which) {
    const auto there = directories_of_version(place, plan().version);
    if (there.empty() || own.contains(real_path(place))) return;
    throw Failure(fmt::format(
        "the tablespace in {} {} backup {}, and a recovery on this host would overwrite {}. If a server is using these "
        "files, run `create --from-backup` on another host{}. If they are left over from lost data, or from an earlier "
        "test or attempt, move that directory away",
        place, which, plan().backup.label, there.front().string(),
        moves_those_of_backup ? " with --drill; to be able to restore later times here, take a new backup" : ""));
  };
  for (const std::string& place : moves_those_of_backup ? Words() : plan().backup.tablespaces)
    require_free(place, "is part of");
  for (const std::string& place : plan().new_tablespaces) {
    require_free(place, "is newer than");
    if (::access(place.c_str(), W_OK) != 0)
      throw Failure(fmt::format(
          "the recovery will create a tablespace in {}: create that directory, writable by PostgreSQL's user", place));
  }
}

void Recovery::fetch_by(const std::function<void()>& work) {
  const std::string failure = failure_of(work), &spare = plan().spare_backup;
  if (failure.empty()) return;
  if (!tells_of_bad_file(failure)) throw Failure(failure);
  throw DamagedBackup(fmt::format("{}\nA file of backup {} is missing or corrupt. {}", failure, plan().backup.label,
                                  spare.empty() ? "No older full backup can reach that target"
                                                : "To recover from the previous usable backup: --backup " + spare));
}

void Recovery::fetch(const fs::path& data, const fs::path& tablespaces) {
  fetch_by([&] { tool_->restore(plan().backup, data, tablespaces); });
  set_configuration_aside(data);
}

void Recovery::fetch_in_place() {
  fetch_by([&] { restore_own_data(node_, *tool_, plan().backup); });
}

// Libraries and commands are never taken from a request.
Texts Recovery::settings_for(const PrivateServer& server, bool keeps_wal) {
  const RecoveryPlan& planned = plan();
  Texts settings{{"restore_command", tool_->wal_source(server.data).restore_command},
                 {"recovery_target_timeline",
                  planned.line.history.empty() ? "current" : std::to_string(planned.line.timeline.value)},
                 {"recovery_target_inclusive", "on"},
                 {"recovery_target_action", "pause"},
                 {"recovery_min_apply_delay", "0"},
                 {"wal_retrieve_retry_interval", "1s"},
                 {"primary_conninfo", ""},
                 {"archive_cleanup_command", ""},
                 {"recovery_end_command", ""},
                 {"archive_mode", keeps_wal ? "on" : "off"},
                 {"archive_command", ""},
                 {"default_transaction_read_only", "on"},
                 {"autovacuum", "off"},
                 {"cron.database_name", "template1"},  // which has no jobs
                 {"timescaledb.max_background_workers", "0"}};
  if (planned.last_record.known())
    settings["recovery_target_lsn"] = model::format_lsn(planned.last_record);
  else
    settings["recovery_target"] = "immediate";
  const auto version = model::parse_integer(major_version_in(server.data));
  if (version >= 15) settings["archive_library"] = "";
  // a login trigger would write, or block our connection if it cannot
  if (version >= 17) settings["event_triggers"] = "off";
  for (const auto& [name, value] : aim_.settings) {
    if (name.starts_with("max_") || name.starts_with("wal_") || name.starts_with("track_"))
      settings.emplace(name, value);
  }
  // The settings that the data was written with must not be lost at the promotion.
  for (const auto& [name, value] : control_of(server.bin_dir, server.data).settings) {
    if (!name.starts_with("max_")) settings.emplace(name, value);
  }
  const std::string name = "shared_preload_libraries";
  const auto& own = node_.settings.postgresql.parameters;
  const std::string altered =
      postgres::written_parameter(postgres::read_config(node_.config_paths().auto_conf()), name);
  settings[name] = altered.empty() && own.contains(name) ? own.at(name) : altered;
  if (is_like_drill) settings[name] = joined(libraries_in(settings[name]).quiet, ",");
  return settings;
}

void Recovery::replay(PrivateServer& server, bool keeps_wal) {
  Texts settings = settings_for(server, keeps_wal);
  raise_limits(control_of(server.bin_dir, server.data), settings);
  if (has_been_promoted(server)) return server.start(settings);
  must(postgres::make_standby_signal(server.data));
  RecoveryLog log(server);
  const auto launch = [&] {
    system::Fd process = server.launch(settings, tool_->wal_source(server.data).environment);
    log.begin_anew();
    return process;
  };
  system::Fd process = launch();
  std::string failure;
  for (const auto deadline = Clock::now() + kLongestStep; failure.empty();) {
    const bool is_gone = has_ended(process, std::chrono::milliseconds(100));
    log.read_on();
    if (log.has_stopped && !is_gone && is_at_end(server)) return;
    failure = Clock::now() > deadline ? "it did not finish within a week" : log.obstacle();
    if (const std::uint64_t free = must(system::free_space(server.data)); free < room_for_others)
      failure = fmt::format("it would fill the disk, which has only {} MB left: free some disk space", free >> 20U);
    tell_progress(log.progress());
    if (!failure.empty() || (!is_gone && !log.needs_higher_limits)) continue;
    // The control file has the higher limits by now.
    server.stop();
    const bool was_raised = raise_limits(control_of(server.bin_dir, server.data), settings);
    if (!was_raised && (log.needs_higher_limits || !log.archive_has_failed))
      failure = last_lines(server.end_of_log(), 8);
    else if (!was_raised)
      std::this_thread::sleep_for(std::chrono::seconds(1));
    if (failure.empty()) process = launch();
  }
  server.stop("immediate");
  throw Failure("the recovery did not reach its target: " + failure);
}

Words Recovery::ask_as_superuser(PrivateServer& server, const std::string& sql) const {
  try {
    return ask(server.login(), sql).at(0);
  } catch (const Failure& failure) {
    const std::string& first = aim_.superuser;
    if (first.empty() || first == server.user || !lacks_role(failure.what())) throw;
    server.user = first;
    return ask(server.login(), sql).at(0);
  }
}

// A server that could not accept connections at the end does not pause there.
bool Recovery::is_at_end(PrivateServer& server) {
  Words stands;
  const std::string silence = failure_of([&] {
    stands = ask_as_superuser(
        server,
        R"(SELECT CASE WHEN pg_is_in_recovery() THEN pg_is_wal_replay_paused() ELSE true END, pg_last_wal_replay_lsn())");
  });
  // A temporary refusal is worded like "the database system is starting up". Any other is final.
  if (mentions(silence, "FATAL:") && !mentions(silence, "the database system is"))
    throw Failure(fmt::format("could not connect to the recovered server{}: {}",
                              lacks_role(silence) && aim_.timeline == 0
                                  ? " (specify a superuser that exists in the backup with --superuser)"
                                  : "",
                              silence));
  const RecoveryPlan& planned = plan();
  const std::string log = server.end_of_log();
  const auto told = log.rfind("recovery stopping");
  if (!silence.empty() || stands[0] != "t" || told == std::string::npos) return false;
  // 'recovery stopping after WAL location (LSN) "0/3000148"'
  const auto words = postgres::split(std::string_view(log).substr(told, log.find('\n', told) - told), '"');
  const model::Lsn last_record = words.size() > 1 ? model::parse_lsn(words[1]).value_or(model::Lsn{}) : model::Lsn{};
  if (last_record != planned.last_record || model::parse_lsn(stands[1]) < planned.backup.stop)
    throw Failure(fmt::format("the recovery stopped at {}, which is not the planned target: {}", stands[1], words[0]));
  return true;
}

void Recovery::promote(PrivateServer& server) {
  if (ask_as_superuser(server, "SELECT pg_is_in_recovery()").at(0) == "t") {
    // PostgreSQL takes the first timeline number for which it finds no history, even if the archive has merely failed
    // to respond.
    std::vector<fs::path> stand_ins;
    for (auto number = plan().line.timeline.value + 1; number <= plan().highest_number.value; ++number) {
      const fs::path file = server.data / "pg_wal" / postgres::history_file_name({number});
      if (!fs::exists(file)) must(system::write_atomically(stand_ins.emplace_back(file), ""));
    }
    // A resumed recovery begins its timeline with a checkpoint, at which a standby that reads the archive dies if a
    // prepared transaction is open. But only a resume ends the pause of 12.
    ask(server.login(),
        major_version_in(server.data) == "12" ? "SELECT pg_wal_replay_resume()" : "SELECT pg_promote(false)");
    for (auto wait = waiting(1h, 20ms); ask_one(server.login(), "SELECT pg_is_in_recovery()") == "t";) {
      if (!wait.again()) throw Failure("the promotion did not complete: " + last_lines(server.end_of_log(), 4));
    }
    for (const fs::path& file : stand_ins) fs::remove(file);
  }
}

Words Recovery::finish(PrivateServer& server, const UseOfData& use) {
  promote(server);
  Words warnings = make_ours(node_, server, use);
  if (is_like_drill) cut_foreign_servers_off(server);
  // This commit tells a later recovery when the timeline began. Standbys need the timeline's first file from the
  // archive.
  ask(server.login(), "SELECT txid_current()");
  ask(server.login(), "SELECT pg_switch_wal()");
  return warnings;
}

// The tool removes whatever its backup lacks, so it works in a directory that has only the server's state.
void restore_own_data(const Node& node, BackupTool& tool, const Backup& backup) {
  const fs::path data = node.data(), scratch = data / kRestoring, before = data / kLinksOfBefore;
  require_no_mount_in_state(data);
  must(system::make_private_directory(scratch));
  if (!fs::exists(before) && fs::exists(data / "PG_VERSION") && fs::exists(data / "pg_tblspc")) {
    fs::create_directory(before);
    fs::copy(data / "PG_VERSION", before);
    fs::copy(data / "pg_tblspc", before / "pg_tblspc", fs::copy_options::recursive | fs::copy_options::copy_symlinks);
  }
  move_server_state(data, scratch);
  if (!fs::exists(scratch / "PG_VERSION") && !fs::exists(scratch / "backup.manifest"))
    remove_ours(scratch);  // pgBackRest would not recognize it as a data directory
  const std::string failure = failure_of([&] {
    tool.restore(backup, scratch, {});
    // Replay would treat the contents of a newer tablespace as its own files.
    remove_tablespaces(before, scratch);
    if (is_anchored(data / "pg_wal")) remove_wal(data / "pg_wal");
  });
  move_server_state(scratch, data);
  if (failure.empty()) postgres::forget_tablespaces(data);
  // A member whose disk was wiped has no current configuration files.
  if (failure.empty() && !fs::exists(data / "postgresql.auto.conf")) take_over_files(node, scratch);
  give_up_restoring(node);
  if (!failure.empty()) throw Failure(failure);
}

bool has_beginning_of(model::Timeline timeline, BackupTool& tool, const Contents& contents) {
  const auto parents = postgres::parse_history_file(tool.history(contents, timeline));
  const auto has_branch_on = [&](model::Timeline one) {
    return contents.wal_files.contains(postgres::wal_file_name(one, parents.back().lsn, contents.segment_size));
  };
  // For the file in which the timeline branches off, PostgreSQL would use the former timeline's, and replay all of it.
  return !parents.empty() && (!has_branch_on(parents.back().timeline) || has_branch_on(timeline));
}

void put_on_timeline(const Node& node, BackupTool& tool, const Contents& contents, const std::string& backup,
                     model::Timeline timeline) {
  const auto found = std::ranges::find(contents.backups, backup, &Backup::label);
  if (found == contents.backups.end()) throw Failure("the repository does not have backup " + backup);
  const model::Timeline own = found->timeline;
  if (timeline <= own) return;
  if (!has_beginning_of(timeline, tool, contents))
    throw Failure(fmt::format(
        "the repository is missing the first WAL of timeline {}: `status` shows whether archiving is failing",
        timeline));
  must(postgres::keep_history_file(node.data(), timeline, tool.history(contents, timeline)));
  for (model::Timeline between{own.value + 1}; between < timeline; ++between.value) {
    if (const std::string text = tool.history(contents, between); !text.empty())
      must(postgres::keep_history_file(node.data(), between, text));
  }
  must(postgres::make_stand_ins(node.data(), own, timeline));
}

void give_up_restoring(const Node& node) {
  move_server_state(node.data() / kRestoring, node.data());
  remove_ours(node.data() / kRestoring);
  remove_ours(node.data() / kLinksOfBefore);
  if (fs::exists(node.data().string() + postgres::kControlFile)) fs::remove(node.data() / postgres::kCopyOwed);
}

void push_waiting_wal(const Node& node, BackupTool& tool, const fs::path& copy) {
  const fs::path status = copy / "pg_wal/archive_status";
  if (!fs::exists(status)) return;
  for (const fs::path& mark : std::set<fs::path>(fs::directory_iterator(status), {})) {
    const fs::path file = copy / "pg_wal" / mark.stem();
    if (mark.extension() != ".ready" || !fs::exists(file)) continue;
    tell_progress("archiving " + mark.stem().string());
    tool.push_wal(file, node.data());
    fs::rename(mark, fs::path(mark).replace_extension(".done"));
  }
}

}  // namespace matriarch::operations
