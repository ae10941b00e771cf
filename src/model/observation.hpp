// Everything a decision may depend on, gathered at one moment. Input of rules::decide.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "model/cluster.hpp"
#include "model/lease.hpp"
#include "model/peer.hpp"
#include "model/postgres.hpp"
#include "model/restart.hpp"
#include "model/settings.hpp"
#include "model/task.hpp"
#include "model/time.hpp"

namespace matriarch::model {

// Writes to the store that were sent and whose effect is not yet in the view. A rule does not ask for the same again.
enum class WriteKind {
  kInitialize, kConfig, kMember, kStatus, kSync, kFailover, kHistory, kFailsafe, kReleaseLease,
};

struct StoreView {
  std::shared_ptr<const Cluster> cluster;  // null: never read
  bool reachable = false;                  // the watch is alive, or a read succeeded within retry_timeout
  bool fresh = false;                      // read linearizably after the lease's acquisition (design: arm, read again)
  std::set<WriteKind> under_way;
  // A write of /sync may still arrive: one that got no answer, or one of an earlier agent or leader. A new version makes it fail.
  bool sync_is_in_doubt = false;
  std::optional<Instant> read_at;          // when the last linearizable read that the rules asked for began
  std::optional<LeaderKey> void_key;       // within a decision: the key of a fenced holder, which `cluster` shows as free
};

// An operator's wish, accepted by the REST room and waiting for the loop.
struct OperatorWish {
  enum class Kind { kRestart, kScheduleRestart, kUnscheduleRestart, kReinitialize, kReload };
  Kind kind = Kind::kReload;
  std::uint64_t id = 0;                    // to answer it
  RestartConditions restart;
  std::optional<AppointedTime> later;      // kScheduleRestart
  bool force = false, from_leader = false;
};

// Comparison with the leader's timeline, fetched on demand (Needs::divergence_check).
struct DivergenceReport {
  MemberName leader;
  Timeline leader_timeline;
  // kNeedsCopy: both are on a timeline of the same number, and pg_rewind would see no difference.
  // kNeedsRecovery: the server died, and only its recovery tells how far its WAL goes.
  enum class Verdict { kNeedsRewind, kNeedsCopy, kCompatible, kNeedsRecovery, kUnknown } verdict = Verdict::kUnknown;
  std::string says;
  Instant asked_at{};                      // when the comparison began: an older trigger is not answered by it
  bool operator==(const DivergenceReport&) const = default;
};

struct Observation {
  Instant now{};
  WallTime wall_now{};
  Instant started_at{};                        // when this agent began: what it agreed to before is forgotten
  Revision started_on;                         // the first view it saw
  MemberName former_name;                      // under which the server that runs here led before the pause; empty: its present one
  std::shared_ptr<const Settings> settings;
  StoreView store;
  LeaseState lease;
  PostgresNode postgres;
  std::map<MemberName, PeerStatus> peers;      // answers not older than the need that asked for them
  Instant peers_asked_at{};                    // 0: nobody was asked since the last change of leadership
  bool peers_complete = false;                 // every asked peer answered or its deadline passed
  std::set<MemberName> peers_awaited;          // asked at that time, and their machines have given no sign yet
  std::map<MemberName, HostState> hosts;       // of Needs::probing
  std::map<MemberName, FullSizeProbe> full_size_probes;
  std::optional<Revision> cut_for;             // the version of /sync since which this standby is proven to confirm nothing to a fenced member
  std::optional<LeaderKey> fenced_by_command;  // matriarch.failover.fence_command has succeeded against this holder
  std::optional<RunningTask> task;
  std::optional<FinishedTask> finished;        // shown once
  std::optional<DivergenceReport> divergence;
  std::optional<bool> background_checkpoint;   // result of the last one; nothing: none finished
  bool background_checkpoint_running = false;
  std::optional<FailsafeRecord> failsafe;      // as a receiver
  std::optional<FailsafeRound> failsafe_round; // as a primary without store
  std::vector<OperatorWish> wishes;
  std::string last_event;                      // what caused this look, for the journal
  bool watchdog_active = false, watchdog_healthy = true;
  std::optional<Instant> watchdog_bites_at;    // unless the lease is renewed
  bool has_asked_other_site = true;            // since the agent began, or has given that up
  bool shutting_down = false;                  // SIGTERM was received
  Milliseconds fence_budget{150};              // how long before valid_until the guardian begins to kill

  const MemberName& me() const { return settings->name; }
  const Cluster& cluster() const { return *store.cluster; }
  const DynamicSettings& dynamic() const { return settings->dynamic; }
  bool has_lock() const { return store.cluster && store.cluster->is_led_by(settings->name); }
  // The lease is valid by the clock and its term is the leader key we see.
  bool is_leader() const { return lease.holds(now); }
};

}  // namespace matriarch::model
