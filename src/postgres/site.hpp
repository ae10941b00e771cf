// What all operations on the local server share. One per agent, on one executor; held by shared_ptr because coroutines
// under way outlive the Instance that began them.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "model/derived_parameters.hpp"
#include "model/settings.hpp"
#include "ports/journal.hpp"
#include "ports/postgres.hpp"
#include "postgres/configuration/parameter_trial.hpp"
#include "postgres/connection/connection.hpp"
#include "postgres/connection/session.hpp"
#include "postgres/connection/upstream_probe.hpp"
#include "postgres/files/config_files.hpp"
#include "postgres/formats/archive_backlog.hpp"
#include "postgres/formats/postmaster_file.hpp"
#include "postgres/formats/replay_rate.hpp"
#include "postgres/formats/slot_losses.hpp"
#include "postgres/formats/slot_row.hpp"
#include "postgres/formats/standstill.hpp"
#include "postgres/formats/status_query.hpp"
#include "postgres/node_board.hpp"
#include "postgres/process/callbacks.hpp"
#include "postgres/process/child.hpp"
#include "postgres/process/launcher.hpp"
#include "postgres/process/server_log.hpp"
#include "postgres/process/waiting.hpp"
#include "postgres/process/watching.hpp"

namespace matriarch::postgres {

using Outcome = ports::PostgresResult<void>;

inline std::unexpected<ports::PostgresError> failure(std::string what) {
  return std::unexpected(ports::PostgresError{.what = std::move(what)});
}
inline Outcome outcome_of(const FileResult& result) {
  return result ? Outcome() : failure(result.error());
}
inline std::unexpected<ports::PostgresError> impossible(std::string what) {
  return std::unexpected(ports::PostgresError{.what = std::move(what), .impossible = true});
}

// The process that is our server now: `postmaster` follows it.
struct Postmaster {
  std::optional<ProcessId> process;  // nothing: none runs
  system::Fd pidfd;
  PostmasterFile file;               // as last read
  Watching end;                      // of the process
  bool end_expected = false;         // we are stopping it
  Event stirred;                     // it ended, or one of its files changed
  Event state_changed;               // it became ready, or ended, or is starting anew
  std::optional<pid_t> stale;        // that was last found in its file though it was dead, or another's process
  bool is(const ProcessId& other) const { return process == other; }
};

// What the configuration files were written from, beside the settings: `configure` writes them.
struct Configuration {
  std::optional<std::string> sync_names;            // by the synchronous replication logic; wins over the user's
  bool drops_sync_names = false;                    // as soon as the server is sure to be a standby
  bool hot_standby_feedback = false;                // forced: permanent logical slots are here or below
  std::string reserved_names;                       // formats/member_names.hpp
  bool is_standby = false;                          // a recovery section is in force
  std::optional<model::Upstream> upstream;          // of it
  std::map<std::string, std::string> recovery;      // of a custom bootstrap: instead of what an upstream would give
  std::map<std::string, std::string> parameters;    // as last written
  bool custom_bootstrap = false;                    // trust for our users, hot_standby perhaps off, auto.conf perhaps kept
  bool keeps_recovery_settings = false;
  bool hot_standby_off = false;
  std::vector<std::string> custom_hba;
  std::string upstream_takes;                       // of the replication user's two passwords, as last tried (`next_password`)
  bool tries_passwords = false;
  std::optional<model::HostSize> host;              // as measured for this run of the server, by `sizing`
  std::uint64_t smallest_wal_disk = 0;              // as last derived from, by `sizing`
  std::string buffers_trouble;                      // why this run is without the derived shared_buffers
  bool tries_parameters = false;                    // before it writes them; not where a step writes files for a server of its own
  ParameterChanges untaken;                         // configured, but the file keeps its values because of `rejected`
  RejectedParameters rejected;
  std::string rejected_alteration;                  // TLS settings of ALTER SYSTEM with which it would not start, and why: by `inventory`

  void note_standby() {
    if (std::exchange(drops_sync_names, false)) sync_names = "";
  }
};

// What the installed program says of itself; asked by `configure`.
struct ProgramFacts {
  int version = 0;                                      // of `postgres --version`
  std::optional<std::set<std::string>> known_settings;  // of `postgres --describe-config`
  std::optional<bool> has_lz4;                          // for wal_compression
};

// Where the server says that a standby streams from, and when it had loaded that.
struct UpstreamKnown {
  std::string loaded_at, started_at;
  std::string conninfo, slot;
};

// What the upstream said of a standby that receives nothing: `complaint` asks.
struct UpstreamProbe {
  model::Upstream upstream;
  model::Lsn position;
  UpstreamAnswer answer;
  Deadline again_at{};
};

// What `observe` keeps between two looks at the running server.
struct Observed {
  std::optional<Status> status;                     // its last answer
  std::string archive_mode;                         // as it last told; empty: never asked
  UpstreamKnown upstream;
  std::shared_ptr<UpstreamProbe> probe;             // null: WAL comes
  std::map<int, Watching> sender_ends;              // pid of a WAL sender -> its end
  std::pair<int, Watching> receiver_end;
  model::Instant receiver_seen_at{};                // for the first time
  Event replication_ended;                          // a WAL sender, or the receiver
  std::set<std::string> confirmed_while_waiting;    // process and positions of each synchronous sender that was behind while commits waited
  ReturningConsumers consumers;
  Standstill standstill;
  ReplayRate replay_rate;
  bool follows_backlog = false;                     // another look is due, to measure that rate
  pid_t checkpointer = 0;                           // by `crashes`

  void forget_processes() {
    status.reset();
    probe.reset();
    sender_ends.clear();
    receiver_end = {};
    confirmed_while_waiting.clear();
    consumers = {};
    standstill = {};
    replay_rate = {};
    checkpointer = 0;
  }
};

// Processes that go by synchronous_standby_names and were not seen to have read them since their last change.
struct NamesToRead {
  bool by_checkpointer = false;
  int checkpointer = 0;       // whom we told to; 0: nobody yet
  std::set<int> by_senders;
  std::chrono::steady_clock::time_point since = std::chrono::steady_clock::now();
};

// One change at a time of what is compared with the settings again and again.
struct Upkeep {
  Turn turn;
  std::vector<std::string> complaints;              // as last logged
  std::string refused;                              // by the running server, in its words
};

// Whether the server may ask its archive now, and what was found there: by `archive_gate`.
struct ArchiveGate {
  struct Reading {
    model::Milliseconds patience{0};
    Deadline until = kNever, answer_by = kNever;    // for all of it; for the call that `shell` makes
    pid_t shell = 0;
  };
  Deadline skips_until{};
  bool was_fitted = false;                          // to a server that ran without it
  bool is_skipping = false;
  bool is_shut_out = false, is_in_review = false;   // see formats/own_timelines.hpp
  std::optional<Reading> reading;                   // by the promotion under way
  model::Timeline newest_timeline;                  // with a history file there
  Deadline searched_at{};                           // when the last search for it began
  std::optional<Deadline> asking_since;             // that search waits for an answer
  std::uint64_t questions = 0;                      // so far: each gets a file of its own
  Event changed;
};

// What this node sends to the archive beside the server's archiver, in one role on one timeline: by `archive_upkeep`.
struct ArchiveDebt {
  model::Timeline as_primary_of;                    // 0: as a standby
  Backlog backlog;
  bool knows_what_is_owed = false;                  // the primary before had published how far it was
  Deadline since{};
  bool is_being_sent = false;
  int vain_passes = 0;
  Deadline next_pass{};
  std::string failure;                              // the last one
};

// The order to end the sessions that hold up replay: `blockers` carries it out.
struct FreeingReplay {
  std::string reason;
  Deadline until{};
  bool had_stream = false;  // when it was last asked for
};

// The user's scripts, and which of them is due: `start` decides, `postmaster` and `configure` call.
struct DueCallbacks {
  Callbacks scripts;
  std::string once_running;                         // for when it accepts connections; empty: on_start
  bool had_event = false;                           // since the agent began, with or without a callback for it
  bool are_held = false;                            // restart: one callback for both halves
};

// The server's own words: `complaint` reads them.
struct LogOfServer {
  ServerLog log;                                    // of the file threads
  std::optional<system::Fd> copier;                 // pidfd of the process behind its stderr
  std::string last_told;                            // as an event, since it last served or streamed
};

struct Site : std::enable_shared_from_this<Site> {
  Site(asio::any_io_executor executor, std::shared_ptr<const model::Settings> settings, ports::Journal& journal, PostmasterLauncher& launcher,
       ServerLog log);

  asio::any_io_executor executor;
  std::shared_ptr<const model::Settings> settings;
  ports::Journal& journal;
  PostmasterLauncher& launcher;
  FileThreads files{2};
  FileThreads disk_thread{1};                       // finds out whether the disk writes, and may hang
  NodeBoard board;
  Session session;
  DirectoryLook directory;                          // as last looked at
  ProgramFacts program_facts;
  Postmaster postmaster;
  Configuration configuration;
  Observed observed;
  std::shared_ptr<NamesToRead> names_to_read;       // null: synchronous_standby_names has not changed since the server started
  Upkeep of_configuration, of_slots;                // by `configure` and `slots`
  SlotLosses slot_losses;                           // by `slots`
  ArchiveGate archive_gate;
  std::pair<model::Lsn, Deadline> archive_reached;  // as the leader last published it, and since when: by `archive_upkeep`
  std::shared_ptr<ArchiveDebt> archive_debt;        // a new one ends the work on the one before
  std::optional<FreeingReplay> freeing_replay;
  std::shared_ptr<const model::Cluster> cluster;    // as the agent last saw it; may be null
  DueCallbacks callbacks;
  LogOfServer server_log;
  std::uint64_t fences = 0;                         // a start that finds this changed kills what it started
  std::optional<model::Instant> lacks_files_since;  // those that the server cannot do without: by `disk`
  std::vector<model::Instant> crashed_at;           // the last ones: by `crashes`
  bool closed = false;                              // the Instance is gone: background coroutines end

  const model::PostgresSettings& postgresql() const { return settings->postgresql; }
  const std::string& data_directory() const { return settings->postgresql.data_dir; }
  ConfigPaths paths() const;
  std::string program(const std::string& name) const;
  int major_version() const { return directory.major_version; }
  // Of the running server, else of the program if it fits the data, else the data's.
  int version() const;
  bool is_running() const { return postmaster.process.has_value(); }
  // For one short run of a tool.
  Deadline tool_deadline() const;

  void log(ports::Level level, std::string text) { journal.log(level, std::move(text)); }
  void info(std::string text) { journal.log(ports::Level::kInfo, std::move(text)); }
  void warn(std::string text) { journal.log(ports::Level::kWarning, std::move(text)); }
  void set_state(model::PostgresState state) {
    board.set_state(state);
    // A server that starts takes no connections, and that is no silence.
    if (state != model::PostgresState::kStarting) return postmaster.state_changed.notify_all();
    board.change([](model::PostgresNode& node) {
      node.unanswered_since = {};
      node.unanswered = 0;
    });
    postmaster.state_changed.notify_all();
  }
};

// Runs one of PostgreSQL's programs and returns what it wrote; the error names the program.
asio::awaitable<model::Result<CommandResult, std::string>> run_tool(Site& site, std::string name, std::vector<std::string> arguments,
                                                                   std::vector<std::string> environment, Deadline deadline);
asio::awaitable<model::Result<CommandResult, std::string>> run_controldata(Site& site);
// pg_waldump over our own WAL: at most `count` records, beginning at `from`.
asio::awaitable<model::Result<CommandResult, std::string>> run_waldump(Site& site, model::Timeline timeline, model::Lsn from, int count, Deadline deadline);
// Looks at the data directory and keeps what it saw, in node() too.
asio::awaitable<void> look_at_directory(Site& site);
// It is a primary, is to be one, or diverged: node().may_have_own_wal, and a file for the next agent.
asio::awaitable<Outcome> note_own_wal(Site& site);
asio::awaitable<Outcome> forget_own_wal(std::shared_ptr<Site> site);
// pg_controldata into node().
asio::awaitable<Outcome> read_control_data(Site& site);

}  // namespace matriarch::postgres
