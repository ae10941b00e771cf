// A PostgreSQL instance on a simulated machine: its disk, its processes, its replication. It lives on while agents die.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "model/postgres.hpp"
#include "simulation/network.hpp"
#include "simulation/sim_wal.hpp"

namespace matriarch::simulation {

class SimInstance;
using Instances = std::vector<std::unique_ptr<SimInstance>>;

struct InstanceNames {
  std::function<NodeId(const std::string& member)> node_of;  // -1: nobody
  std::function<std::string(NodeId)> name_of;
  NodeId outside = -1;  // the primary that a standby cluster follows
};

struct SimSlot {
  bool logical = false;
  std::uint64_t lsn = 0;  // physical: of the WAL it keeps; logical: what its consumer has confirmed
  bool has_xmin = false;
};

// What goes wrong with a server until it is taken back.
struct Troubles {
  bool disk_is_full = false;        // the next commit is its end, and it does not start
  bool disk_stalls = false;         // nothing is written and no query answered, but the processes live
  bool status_is_slow = false;      // the agent's status query alone is not answered in time
  bool checkpointer_is_stopped = false, senders_are_stopped = false;  // those processes alone
  bool refuses_start = false;       // a postmaster that is started ends again
  bool refuses_promotion = false;   // the signal cannot be given
  bool recovery_end_hangs = false;  // the site's recovery_end_command
  bool pre_promote_fails = false;   // the site's script says no
  bool pre_promote_is_slow = false, pre_promote_hangs = false;
  std::optional<std::uint64_t> replay_hangs_at;  // until the server ends: it receives, but no promotion ends
  std::optional<std::uint64_t> slow_replay_at;   // the same, but it creeps on; and no receiver starts or ends while it is behind
  std::optional<model::TroubleKind> refuses_commits;  // the server runs on, as with a tablespace that is full
  bool loses_large_packets = false;              // no WAL leaves it
  bool replay_is_paused = false;    // by the server itself, because of a parameter
  std::optional<std::uint64_t> reader_holds_replay_at;  // until it is ended: no promotion ends, and no receiver starts
  bool receiver_lingers = false;    // whatever primary_conninfo says, as while an operator has paused replay
  bool consumer_holds_stop = false; // until it is ended
  bool session_is_stuck = false;    // it takes no signal but SIGKILL
  bool needs_restart = false;       // a parameter was changed that only a restart brings into force
  bool data_is_gone = false;        // somebody removed it under the server
  bool data_is_unreadable = false;  // the directory cannot be opened
  bool control_is_unreadable = false;
  Milliseconds start_takes{0};      // longer than usual
  Milliseconds receives_late{0};    // what an upstream sends
  Milliseconds archive_is_late{0};  // no connection to an upstream lasts: WAL comes from the archive, so long after it was written
  Milliseconds archive_answers_in{0};  // that it has nothing new; a standby asks before it streams, and before its promotion ends
  bool nobody_reaps = false;        // its dead processes keep their numbers
  bool rewind_is_refused = false;   // what pg_rewind asks its source for before it changes anything
};

// What follows the crash of a child: the postmaster ends too, or starts the others again (restart_after_crash). Then also commits are seen that
// nobody has confirmed, which is a promise where nobody asked for it.
enum class AfterCrash { kEnds, kBeginsAnew, kShowsUnconfirmed };

// A client cancels a commit that waits. Plain PostgreSQL reports success, which is no promise of ours.
enum class OnCancel { kPromisesNothing, kWaitsOn, kConfirms };

class SimInstance {
 public:
  // What survives a power cut.
  struct Disk {
    bool initialized = false;
    bool damaged = false;        // blocks of two histories: a rewind was cut short
    bool rewinding = false;      // what the agent knows of that: its mark, from before the first change
    std::string system_id;
    Position position;           // end of durable WAL
    bool is_standby = false;     // standby.signal
    bool clean_shutdown = false;
    std::string sync_names;
    std::optional<model::Upstream> upstream;
    bool may_have_own_wal = false;  // a file that the agent put there
    std::uint32_t control_timeline = 1;  // of the last checkpoint
    std::map<std::string, SimSlot> slots;  // neither a copy nor a rewind brings any
  };

  enum class Process { kNone, kStarting, kRunning, kStopping };

  SimInstance(World& world, Network& network, Wal& wal, Instances& all, InstanceNames names, NodeId node);

  Disk& disk() { return disk_; }
  const Disk& disk() const { return disk_; }
  Process process() const { return process_; }
  bool is_running() const { return process_ != Process::kNone; }
  bool accepts_connections() const { return process_ == Process::kRunning; }
  bool takes_connections_in_vain() const { return accepts_connections() && (frozen_ || troubles_.disk_stalls); }
  bool in_recovery() const { return in_recovery_; }
  bool is_primary() const { return process_ != Process::kNone && !in_recovery_; }  // also one that is frozen, starting or stopping
  bool may_write() const { return process_ == Process::kRunning && !in_recovery_ && !frozen_; }
  bool has_backends() const { return process_ != Process::kNone || surviving_backends_; }
  std::uint64_t postmaster() const { return postmaster_; }  // counts the starts
  Instant started_at() const { return started_at_; }
  Instant ended_at() const { return ended_at_; }  // the last time
  bool is_unreaped() const { return process_ == Process::kNone && postmaster_ > 0 && troubles_.nobody_reaps; }
  // As a new session sees it. Commits may not wait for these names yet, and WAL senders may go by older ones.
  const model::SyncNames& sync_names() const { return sync_names_; }
  bool sync_names_are_pending() const;
  std::vector<model::WalSender> wal_senders() const;
  bool is_suspended() const { return frozen_; }
  bool commits_hang() const { return commits_hang_; }  // they have waited, and nothing was confirmed
  bool is_streaming() const { return streaming_from_ >= 0; }
  bool is_promoting() const { return promoting_; }
  bool replay_is_held() const { return in_recovery_ && troubles_.reader_holds_replay_at; }
  bool replay_hangs() const { return in_recovery_ && troubles_.replay_hangs_at; }
  void hang_replay();
  void throttle_replay(std::uint64_t bytes_per_second);
  bool has_backlog() const { return in_recovery_ && troubles_.slow_replay_at && *troubles_.slow_replay_at < disk_.position.lsn; }
  model::Lsn replayed() const {
    if (has_backlog()) return {*troubles_.slow_replay_at};
    return {replay_is_held() ? *troubles_.reader_holds_replay_at : replay_hangs() ? *troubles_.replay_hangs_at : shown().value};
  }
  // After a crash a standby answers before it has replayed all that is on its disk, and shows no more than that.
  bool has_unread_wal() const { return in_recovery_ && world_.now() < reads_wal_until_; }
  model::Lsn shown() const { return {disk_.position.lsn - (has_unread_wal() ? unread_ : 0)}; }
  NodeId node() const { return node_; }

  void replay_slowly(bool slowly = true) { replays_slowly_ = slowly; }
  void send_feedback() { sends_feedback_ = true; }  // hot_standby_feedback
  void answer_cancels(OnCancel how) { on_cancel_ = how; }
  // It has all WAL at once, and confirms commits whenever the library lets it bear that name.
  void admit_stranger(std::string name) { stranger_ = std::move(name); }
  std::string& reserved_names() { return reserved_names_; }  // matriarch.members, in the file
  // How far a commit would be confirmed now; nothing: commits wait for nobody.
  std::optional<std::uint64_t> released_up_to() const { return commits_wait_ ? std::optional(released_up_to_) : std::nullopt; }
  bool is_slot_active(const std::string& name) const;
  Troubles& troubles() { return troubles_; }
  const Troubles& troubles() const { return troubles_; }
  void on_change(std::function<void(std::string)> callback) { changed_ = std::move(callback); }
  // The guardian's pidfds.
  void on_process_event(std::function<void()> callback) { process_event_ = std::move(callback); }

  // ---- what processes can do to it ----
  void start();                          // becomes kRunning after a while, by itself
  void stop_fast(std::function<void()> stopped);
  void sigquit();                        // dies with its backends, nearly always within 40 ms
  void lose_a_child(AfterCrash afterwards);
  void sigkill_postmaster();             // backends live on for a while
  void sigkill_all();
  void promote(std::uint32_t timeline = 0);  // leaves recovery after a while, on this timeline; 0: the next that it knows nothing of
  void reload();                         // takes the sync names of the disk into force, process by process
  void reconnect();                      // to the upstream that is on the disk
  void end_receiver();                   // of an upstream that was taken away, once replay has run out of WAL
  bool awaits_wal_without_receiver() const { return accepts_connections() && in_recovery_ && !disk_.upstream && !is_streaming() && !replay_is_held() && !has_unread_wal() && !has_backlog(); }
  void kill_receiver() { leave_upstream(Milliseconds(1)); }
  void skip_archive(Milliseconds time) { skips_archive_until_ = world_.now() + time; }  // and make no pause between attempts to stream
  void freeze(bool frozen);              // SIGSTOP of all its processes
  void power_cut();
  void hold_replay();                    // a reader does, from here on
  void free_replay();                    // ends it

  // One commit by a client that is connected to it. Acknowledged when it is durable here and confirmed as configured.
  void client_commit();
  bool is_waiting(Position commit) const { return std::ranges::count(waiters_, commit) > 0; }
  void cancel_oldest_waiter();
  std::optional<Position> commit_without_waiting();  // as a subscription's; nothing: it cannot be written
  // From an older copy of it, while nothing runs. What it had is only known to others, until it has caught up.
  void put_back(const Disk& copy);
  bool has_gone_back() const { return reached_.branch >= 0 && !wal_.includes(disk_.position, reached_); }
  void create_slot(const std::string& name, bool logical);  // unless it is there
  void drop_slot(const std::string& name);                  // unless it is active
  void advance_slot(const std::string& name, std::uint64_t lsn);
  // WAL ends here as if it had been written or received.
  void receive_all(Position position) { disk_.position = position; }

 private:
  struct Sender {
    std::uint64_t connection = 0;
    std::uint64_t flush = 0;
    model::SyncNames names = {};  // as this process last read them
    std::string slot = {};
  };
  void after(Milliseconds low, Milliseconds high, std::function<void()> action);
  void say(std::string event);
  void finish_stop();
  void replay_a_little(std::uint64_t bytes, std::uint64_t throttle);
  void die(bool backends_survive);
  void drop_connections();
  void try_to_stream();
  bool waits_for_archive();
  bool may_connect();
  void end_recovery(std::uint32_t timeline);
  void end_first_checkpoint();
  void restore_from_archive();
  void receive(Position position, NodeId from, std::uint64_t connection);
  void confirmed(NodeId standby, std::uint64_t lsn, std::uint64_t connection);
  void hear_standby_that_is_ahead(NodeId standby, std::uint64_t lsn);
  void take_configuration();
  void tell_senders();
  void tell_sender(NodeId standby, std::uint64_t connection);
  void tell_backends();
  void release_waiters(const Sender& by, NodeId standby);
  std::optional<std::uint64_t> confirmed_up_to(const Sender& by, NodeId standby) const;
  void await_confirmation(Position commit);
  bool stranger_confirms() const;
  void watch_waiters();
  void send_wal();
  NodeId upstream_node() const;
  void leave_upstream(Milliseconds noticed_after);
  bool reaches(NodeId other) const { return network_.spares_wal() || network_.both_ways(node_, other); }
  bool may_run_on() const { return !frozen_ && (process_ != Process::kNone || surviving_backends_); }

  World& world_;
  Network& network_;
  Wal& wal_;
  Instances& all_;
  InstanceNames names_;
  NodeId node_;
  Disk disk_;
  Position reached_;                  // before it was put back; no branch: it was not
  Process process_ = Process::kNone;
  bool commits_hang_ = false, watches_waiters_ = false;
  bool in_recovery_ = false, frozen_ = false, surviving_backends_ = false, promoting_ = false, replays_slowly_ = false, sends_feedback_ = false;
  std::uint64_t postmaster_ = 0;
  std::uint64_t generation_ = 0;      // of the processes: what a dead one had planned does not happen
  Instant started_at_{}, ended_at_{};
  Instant reads_wal_until_{};
  std::uint64_t unread_ = 0;
  std::uint64_t throttles_ = 0;       // counts the calls of throttle_replay
  Instant skips_archive_until_{}, connected_at_{};
  std::optional<Instant> asks_archive_since_;
  bool restores_ = false;             // a file is on its way from the archive
  bool sends_later_ = false;          // when its WAL senders run again
  Troubles troubles_;
  OnCancel on_cancel_ = OnCancel::kPromisesNothing;
  std::string stranger_, reserved_names_;
  model::SyncNames sync_names_;
  bool commits_wait_ = false;         // what the checkpointer last told the backends
  std::uint64_t released_up_to_ = 0;  // by any WAL sender
  NodeId streaming_from_ = -1;
  NodeId sent_to_ = -1;               // the upstream that this process was last given,
  Destination upstream_when_sent_;    // and what that was then
  int target_ = -1;                   // the newest timeline that this process heard of; it never leaves it for another one
  std::uint64_t connection_ = 0;      // of the receiver
  std::map<NodeId, Sender> senders_;  // standbys that stream from here
  std::vector<Position> waiters_;     // commits that wait for a standby
  std::function<void()> stopped_;
  std::function<void(std::string)> changed_;
  std::function<void()> process_event_;
};

}  // namespace matriarch::simulation
