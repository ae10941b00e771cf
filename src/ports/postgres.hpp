// The local PostgreSQL instance.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "model/cluster.hpp"
#include "model/observation.hpp"
#include "model/postgres.hpp"
#include "model/settings.hpp"
#include "model/task.hpp"

namespace matriarch::ports {

struct PostgresError {
  std::string what;             // one line for the operator
  bool impossible = false;      // trying again cannot help (rewind: the data directory is unusable; clone: bad option)
  bool still_starting = false;  // start, restart: the timeout passed, the postmaster lives on
  bool is_dying = false;        // fence: what is left waits in the kernel with SIGKILL pending, and answers nobody any more
  bool runs_after_kill = false; // restart: the server runs again, but its shutdown was not clean
};
inline PostgresError restarted_after_kill(bool was_primary) {
  return {.what = std::string("PostgreSQL is running again, but it had to be killed because sessions did not end (see `events`)") +
                  (was_primary ? "; its unlogged tables are empty" : ""),
          .runs_after_kill = true};
}
template <typename T>
using PostgresResult = model::Result<T, PostgresError>;

enum class StopMode { kSmart, kFast, kImmediate };

// Positions of a finished shutdown (docs/postgres.md, "shutdown positions").
struct ShutdownPositions {
  model::Lsn checkpoint;  // of the shutdown checkpoint
  model::Lsn last;        // end of WAL as standbys see it: a preceding WAL switch, else the checkpoint
  // The primary was fenced, because a session did not end. It has no shutdown checkpoint; `last` is where its WAL ends, if that can be told.
  bool was_fenced = false;
};

struct StopRequest {
  StopMode mode = StopMode::kFast;
  bool checkpoint_first = false;
  std::optional<model::Milliseconds> limit;  // then immediate, then kill; nothing: wait
  // Also the WAL file with the shutdown checkpoint, which PostgreSQL itself archives only once it is full: who follows by the archive
  // alone would leave this timeline before its end, and this server could not follow in turn.
  bool archives_last_wal = false;
  bool leaves_archiving = false;  // to the server that is started next: archive_command may hang
  std::function<bool()> another_archives;    // asked while the server only archives any more; true: it is left to that one
  // Called once when the control file says "shut down" though the postmaster may still be archiving.
  std::function<void(ShutdownPositions)> on_shutdown_checkpoint;
  // A fast stop ends the wait of commits for their standbys, and for a moment others can read what the next primary may lack. With this,
  // a server where commits hang is stopped at once instead.
  bool hides_unconfirmed = false;
};

// A member to clone from or to rewind to. Empty conn_url: from a method that needs no leader.
struct Source {
  model::MemberName name;
  std::string conn_url;      // postgres://host:port/db
  std::string replication_slot;
  bool is_leader = true;
  bool remote = false;
  bool basebackup_only = false;  // clone: no other replica method
  std::optional<model::Lsn> archives_from;  // rewind: what this node had not archived is left to it, from there on
};


class Postgres {
 public:
  virtual ~Postgres() = default;

  // What is known now, without I/O. Kept current by the adapter: process events at once, positions by the status
  // query at each beat (loop_wait, or on refresh()).
  virtual std::shared_ptr<const model::PostgresNode> node() const = 0;
  // Called on the agent's executor when something changed that a rule may care about: the postmaster exited, accepts
  // connections, left recovery; a WAL sender came or went; the WAL receiver changed state. One subscriber.
  virtual void on_change(std::function<void(std::string event)> callback) = 0;
  virtual void apply_settings(std::shared_ptr<const model::Settings> settings) = 0;
  virtual void apply_view(std::shared_ptr<const model::Cluster> view) = 0;  // of the store, before each decision

  // Looks at the data directory and a running postmaster once, at start; adopts what runs.
  virtual boost::asio::awaitable<PostgresResult<void>> attach() = 0;
  // Runs the status query (bounded by `timeout`) and refreshes node().
  virtual boost::asio::awaitable<PostgresResult<void>> refresh(model::Milliseconds timeout) = 0;
  virtual boost::asio::awaitable<PostgresResult<void>> read_control_data() = 0;                 // result in node().control
  virtual boost::asio::awaitable<PostgresResult<void>> read_history(model::Timeline timeline) = 0;  // in node().history
  virtual boost::asio::awaitable<model::DivergenceReport> check_divergence(Source leader, model::Milliseconds timeout) = 0;

  // Long operations. The agent runs one at a time; each is cancelled through its coroutine's cancellation slot, kills
  // its children then, and leaves node() truthful. They set state and role in node() as they go.
  virtual boost::asio::awaitable<PostgresResult<void>> bootstrap(model::BootstrapSettings how) = 0;        // up to a started server
  virtual boost::asio::awaitable<PostgresResult<void>> post_bootstrap() = 0;                                // users, script
  virtual boost::asio::awaitable<PostgresResult<void>> clone(std::vector<Source> sources, std::function<void(std::string)> progress) = 0;
  virtual boost::asio::awaitable<PostgresResult<void>> start(model::PostgresRole role, std::optional<model::Upstream> upstream, std::optional<model::Milliseconds> timeout) = 0;
  virtual boost::asio::awaitable<PostgresResult<ShutdownPositions>> stop(StopRequest request) = 0;
  virtual boost::asio::awaitable<PostgresResult<void>> restart(std::optional<model::Milliseconds> timeout) = 0;
  virtual boost::asio::awaitable<PostgresResult<void>> pre_promote() = 0;                                   // the user's script; none: success
  // Before a promotion: finds out which timelines the archive has, and whether the promotion is to read WAL from it. Returns within the patience,
  // or a moment.
  virtual boost::asio::awaitable<void> consult_archive(model::ArchiveReading reading) = 0;
  // The highest timeline that this node ever saw, also in the archive.
  virtual boost::asio::awaitable<PostgresResult<model::Timeline>> newest_timeline() = 0;
  // Sends the signal and returns when the server left recovery. It begins this timeline, or a higher one when it finds that in its archive.
  // The timeout counts from the last progress of replay.
  virtual boost::asio::awaitable<PostgresResult<void>> promote(model::Timeline timeline, model::Milliseconds timeout) = 0;
  virtual boost::asio::awaitable<PostgresResult<void>> rewind(Source source) = 0;
  virtual boost::asio::awaitable<PostgresResult<void>> crash_recovery() = 0;
  virtual boost::asio::awaitable<PostgresResult<void>> checkpoint() = 0;                                    // runs beside everything else
  virtual boost::asio::awaitable<PostgresResult<void>> copy_logical_slots(Source leader, std::vector<std::string> slots) = 0;
  virtual boost::asio::awaitable<PostgresResult<void>> discard_data(std::string why) = 0;                   // remove, or keep aside as configured
  virtual boost::asio::awaitable<PostgresResult<void>> set_data_aside(std::string suffix) = 0;              // ".failed"

  // Quick operations.
  virtual boost::asio::awaitable<PostgresResult<void>> follow_by_reload(model::Upstream upstream) = 0;
  // Takes the upstream away. Success proves that no WAL receiver runs or will start until another is given; node() is from after that.
  virtual boost::asio::awaitable<PostgresResult<void>> cut_stream() = 0;
  virtual boost::asio::awaitable<PostgresResult<void>> run_fence_command(model::MemberName against) = 0;    // within its timeout
  virtual boost::asio::awaitable<PostgresResult<void>> set_sync_names(std::string text) = 0;                // configuration + reload
  virtual boost::asio::awaitable<PostgresResult<void>> sync_slots(std::shared_ptr<const model::Cluster> view) = 0;
  virtual boost::asio::awaitable<PostgresResult<void>> resume_replay() = 0;
  virtual boost::asio::awaitable<PostgresResult<void>> forget_own_wal() = 0;                                // node().may_have_own_wal
  virtual boost::asio::awaitable<PostgresResult<void>> reload() = 0;                                        // settings -> files -> SIGHUP
  // For model::kReconnectFor a standby skips its archive, also a request under way, and does not pause between attempts to stream. A start and
  // follow_by_reload() include this.
  virtual void reconnect() = 0;
  // For model::kFreeReplayFor a standby ends the sessions that hold up its replay. `reason` is for the event that names them.
  virtual void free_replay(std::string reason) = 0;
  virtual void interrupt_recovery_end() = 0;  // a recovery_end_command that runs fails, and the promotion goes on
  virtual void set_role(model::PostgresRole role) = 0;
  virtual void set_state(model::PostgresState state) = 0;
  virtual void run_callback(std::string event) = 0;  // in order, bound to a deadline; never waited for
  // SIGKILL the postmaster and every process below it, now. Returns when all are gone, or after `limit` (then the error
  // says who is left with SIGKILL pending).
  virtual boost::asio::awaitable<PostgresResult<void>> fence(std::string reason, model::Milliseconds limit) = 0;
};

}  // namespace matriarch::ports
