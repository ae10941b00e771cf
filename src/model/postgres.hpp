// The local PostgreSQL instance as the agent knows it.
#pragma once

#include <boost/json.hpp>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/archive.hpp"
#include "model/cache_warmth.hpp"
#include "model/cluster.hpp"
#include "model/lsn.hpp"
#include "model/names.hpp"
#include "model/replay.hpp"
#include "model/server_load.hpp"
#include "model/time.hpp"
#include "model/trouble.hpp"

namespace matriarch::model {

// Published in the member key and in metrics; texts by to_text, metric index = the enum's value.
enum class PostgresState {
  kInitializing = 0,
  kInitdbFailed = 1,
  kCustomBootstrap = 2,
  kCustomBootstrapFailed = 3,
  kCreatingReplica = 4,
  kRunning = 5,
  kStarting = 6,
  kStartingAfterCustomBootstrap = 7,
  kStartFailed = 8,
  kRestarting = 9,
  kRestartFailed = 10,
  kStopping = 11,
  kStopped = 12,
  kStopFailed = 13,
  kCrashed = 14,
};
std::string_view to_text(PostgresState state);

enum class PostgresRole { kUninitialized, kReplica, kStandbyLeader, kPromoted, kPrimary, kDemoted };
std::string_view to_text(PostgresRole role);

enum class DataDirectory { kEmpty, kPresent, kInaccessible };

// What pg_controldata says. "Cluster state" texts are PostgreSQL's ("in production", "shut down", ...).
struct ControlData {
  SystemId system_id;
  std::string cluster_state;
  Lsn checkpoint_lsn;
  Timeline checkpoint_timeline;
  std::string checkpoint_redo_wal_file;
  Lsn min_recovery_lsn;
  Timeline min_recovery_timeline;
  bool wal_log_hints = false;
  bool data_checksums = false;
  std::map<std::string, std::string> settings;  // max_connections and the like
  bool was_cleanly_shut_down() const { return cluster_state == "shut down" || cluster_state == "shut down in recovery"; }
  bool was_primary() const { return cluster_state != "shut down in recovery" && cluster_state != "in archive recovery"; }
  bool operator==(const ControlData&) const = default;
};

enum class SyncState { kAsync, kPotential, kSync, kQuorum };

// One streaming row of pg_stat_replication.
struct WalSender {
  int pid = 0;
  MemberName application_name;
  SyncState sync_state = SyncState::kAsync;
  Lsn write, flush, replay;
  std::string usename, client_addr;      // for /patroni; client_addr is empty for a Unix socket
  int sync_priority = 0;
  std::string slot = {};                 // that it holds
  bool operator==(const WalSender&) const = default;
};

// synchronous_standby_names as PostgreSQL has it in effect.
struct SyncNames {
  enum class Kind { kOff, kPriority, kQuorum };
  Kind kind = Kind::kOff;
  int num = 0;
  std::set<MemberName> members;
  bool star = false;
  std::string text;
  bool operator==(const SyncNames&) const = default;
};
// Texts that PostgreSQL would not accept are off. Accepts "a,b", "N (a,b)", "FIRST N (..)", "ANY N (..)", quotes, "*".
SyncNames parse_sync_names(std::string_view text);

struct PhysicalOrLogicalSlot {
  std::string name;
  bool logical = false;
  std::string database, plugin;
  Lsn restart_lsn, confirmed_flush_lsn;
  bool active = false;
  bool has_xmin = false;
  bool failover = false;  // from version 17: synchronised by the servers themselves
  bool is_lasting = true;  // not invalidated, and no copy that a promotion would drop
  Lsn resumed_from;        // its consumer came back from this position, which this primary cannot go on from; 0: it did not
  bool two_phase = false;  // its consumer gets a transaction when that is prepared
  bool operator==(const PhysicalOrLogicalSlot&) const = default;
};

enum class ReplicationState { kNone, kStreaming, kInArchiveRecovery };

// The upstream a standby is configured for (not necessarily connected to).
struct Upstream {
  MemberName name;           // empty for a remote member
  std::string host;          // may be a comma list for a remote member
  std::string port;
  std::string slot;          // empty: no slot
  std::string restore_command, archive_cleanup_command, recovery_min_apply_delay;  // standby clusters only
  bool remote = false;
  bool operator==(const Upstream&) const = default;
};

// "postgres://host:port/database", IPv6 in brackets. `hosts` may be a comma list, with one port for all or a list of them.
std::string postgres_url(std::string_view hosts, std::string_view ports, std::string_view database);

// A local timeline history file. A timeline without one has no lines.
struct HistoryFile {
  Timeline timeline;
  std::vector<HistoryLine> lines;
  std::string written_at;                // local time, ISO 8601; empty: there is no file
  bool operator==(const HistoryFile&) const = default;
};

// A restore or an upgrade that an operator has begun in the data directory.
struct ManualWork {
  std::string what;          // and how it ends
  bool may_follow = false;   // as a standby of a leader it would lose nothing that was asked for
  bool operator==(const ManualWork&) const = default;
};

// How long a new connection to the local server may take before it counts as unanswered.
inline constexpr Milliseconds kConnectionPatience{2'000};

struct IdAges {
  std::int64_t transactions = 0, multixacts = 0;  // of the oldest database
};

// Everything known of the local instance at one moment. Kept by the postgres room; never read from disk by rules.
struct PostgresNode {
  DataDirectory data_directory = DataDirectory::kEmpty;
  std::string data_directory_error;
  bool is_running = false;               // a postmaster exists
  PostgresState state = PostgresState::kStopped;
  Instant state_since{};
  PostgresRole role = PostgresRole::kUninitialized;
  bool is_primary = false;               // out of recovery by the last query; if it failed: running and role primary
  bool query_failed = false;             // the last status query did not answer
  Instant unanswered_since{};            // when a new connection was first asked for in vain; 0: the last one was answered
  int unanswered = 0;                    // how many in a row, each given up after kConnectionPatience
  std::optional<SystemId> system_id;
  std::optional<ControlData> control;    // read when not running, and when asked for
  int server_version = 0;                // 150020, 0 = unknown
  Lsn lsn;                               // primary: flush LSN; standby: max(received, written, replayed)
  Lsn received, replayed;                // standby
  Lsn recovery_ended_at;                 // primary: where it was promoted; 0: it was started as one
  bool may_have_unread_wal = false;      // standby: replay has not run out of WAL since its start, so its disk may have more than `lsn`
  Lsn latest_end;                        // standby: the upstream's end of WAL as its sender last reported it
  std::string replayed_timestamp;        // standby: of the last replayed commit, as postmaster_start_time; empty: none
  Timeline timeline;                     // primary: of the current WAL file
  Timeline replica_timeline;             // standby: of the newest WAL that it has
  Timeline received_timeline;            // of the WAL receiver while streaming
  ReplicationState replication_state = ReplicationState::kNone;
  Instant wal_came_at{};                 // when it last got further or, as a standby, streamed, as seen by the status query; 0: not seen yet
  bool replay_paused = false;
  ReplayHold replay_hold = ReplayHold::kNothing;
  std::vector<ClientSession> replay_blockers;  // with kSessions: those who may be the cause, in the order in which they would be ended
  Milliseconds replay_takes{0};          // standby: the estimated time to replay all that it has received
  Instant replay_busy_at{};              // standby: when replay last got further, or waited for something else than WAL
  Instant startup_worked_at{};           // standby: the same, or when its startup process last read or wrote
  bool has_recovery_signal = false;      // standby.signal or recovery.signal
  // It was a primary, or went another way than the leader, since it last streamed from one. Kept in the data directory.
  bool may_have_own_wal = false;
  bool has_unlogged_rows = false;        // the agent found it stopped cleanly as a primary, with unlogged tables; until its start
  bool was_restored = false;             // server >= 15 and backup_label exists
  bool is_being_rewound = false;         // pg_rewind changes its files: broken off now, it leaves data that only a new copy mends
  std::optional<ManualWork> manual_work; // a server that runs for it does not count as running
  SyncNames sync_names;
  bool sync_names_pending = false;       // shown as in effect, but commits may not wait for them yet
  bool sync_names_overridden = false;    // by ALTER SYSTEM, now or at the next reload
  int sync_overrides_ended = 0;          // on a primary, since the agent began: each may have let commits pass unseen
  std::string synchronous_commit = "on";
  Instant commits_hang_since{};          // since when commits have waited and no standby confirmed anything; 0: they do not hang
  std::vector<WalSender> wal_senders;
  std::vector<PhysicalOrLogicalSlot> slots;
  std::vector<std::string> slots_to_copy;  // permanent logical slots that the leader has and this standby lacks
  bool syncs_slots = false;              // sync_replication_slots
  bool protects_commits = false;         // it has loaded preload/matriarch_commits
  bool may_stream_as_stranger = false;   // standby: its primary_conninfo does not say to that library that it is a member
  std::string library_trouble;           // why it was started without, although that was asked for
  Troubles troubles;
  bool awaits_other_timeline = false;    // standby: its upstream is not on the timeline that it asks for
  bool upstream_lacks_wal = false;       // standby: its upstream does not have what comes next here
  ArchiveState archive;
  std::string access_stamp;              // changes when logins here may fare differently: the other members rehearse theirs again
  std::string working_set_stamp;         // primary: changes with its working set; empty: it offers none
  std::optional<CacheWarmth> warmth;     // standby: nothing unless its cache is kept warm
  std::string health_warning;            // of matriarch.health.command
  int disk_used = 0;                     // percent, of the fullest file system with data, WAL or tables
  std::int64_t wal_disk = 0;             // its size in MB, if parameters are derived from it
  std::optional<IdAges> id_ages;         // as of the last rehearsal
  std::optional<ServerLoad> load;        // the same
  std::vector<DiskRoom> disks;           // as of the last look at them; none while that hangs
  std::int64_t crashes = 0;              // of the server or one of its processes, since the agent began
  std::string postmaster_start_time;     // "2026-07-01 10:00:00.123456+00:00", empty if not running
  std::map<std::string, std::pair<std::string, std::string>> pending_restart;  // GUC -> old, new value
  std::optional<Upstream> upstream;      // what the recovery settings say
  Instant observed_at{};                 // when positions and rows were read
  std::shared_ptr<const HistoryFile> history;  // read when asked for; null: none was read
  bool is_starting() const {
    return state == PostgresState::kStarting || state == PostgresState::kStartingAfterCustomBootstrap;
  }
};

}  // namespace matriarch::model
