// What the rules remember from one decision to the next. Lost when the agent restarts, and nothing here is needed for safety.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "model/restart.hpp"
#include "model/cluster.hpp"
#include "model/postgres.hpp"
#include "model/time.hpp"

namespace matriarch::model {

// What is known about divergence from the leader (docs/rules.md, "rewind").
enum class RewindState { kInitial, kCheckpointDone, kCheck, kNeeded, kNotNeeded, kSucceeded, kFailed };

// Who confirmed what since synchronous_standby_names last changed.
struct SyncProgress {
  std::string text;               // the names in effect, as last seen
  Instant changed_at{};           // when they were first seen; the walsenders may take a moment longer
  Lsn flush_at_change;            // own flush LSN after the change took effect everywhere; 0: not known yet
  std::set<MemberName> ready;     // reached flush_at_change since
  std::string asked;              // the names that were last asked for
  Instant asked_at{};             // when; 0: nothing is awaited
  std::map<MemberName, Lsn> silent;  // standbys that neither confirmed nor answered, and the position at which each stopped
  Instant silence_at{};           // when one was last found to be silent
  Milliseconds patience{0};       // how long commits hang before the next one is
  bool strict_warned = false;
  bool operator==(const SyncProgress&) const = default;
};

// When something periodic was last done, so that changes of positions alone are written once a loop_wait.
struct Rhythm {
  Instant member_written_at{}, status_written_at{}, slots_synced_at{}, position_noted_at{};
  std::uint64_t status_term = 0;  // of the lease under which that was
  Lsn status_optime;              // the position that was written then
  std::string slots_synced_for;   // members and role the slots were last reconciled for
  bool operator==(const Rhythm&) const = default;
};

// When each kind of input was last asked for, so that an answer that changes nothing does not ask for itself again.
struct Asked {
  Instant positions{}, view{}, control{}, history{}, divergence{};
  bool operator==(const Asked&) const = default;
};

// How this node came to lead, for the record of it.
struct Takeover {
  MemberName from;                // who led before; empty: nobody known
  std::string because;            // "switchover", "failover": asked for; "no leader"
  Instant noticed_at{}, won_at{};
  bool has_all_wal = false;       // that was confirmed: the archive can add nothing to it
  bool operator==(const Takeover&) const = default;
};

// How far the server has come that was told to promote.
struct PromotionProgress {
  Lsn replayed;
  Instant since{};                // it has stood there
  Milliseconds for_archive{0};    // that it may wait for a file on top of its own time
  bool was_interrupted = false;   // its recovery_end_command, since then
  bool operator==(const PromotionProgress&) const = default;
};

// The time that a switchover gives its candidates.
struct CatchUp {
  Revision request;
  Instant since{};
  std::optional<Lsn> goal;        // the leader's position just after that
  bool operator==(const CatchUp&) const = default;
};

// What says that another attempt to stream may succeed, when it changes.
struct UpstreamState {
  MemberName name;
  std::string state;
  Timeline leaders_timeline;
  bool store_answers = false;     // a network that is back shows here first
  bool operator==(const UpstreamState&) const = default;
};

// A standby's connection to its upstream.
struct Stream {
  std::optional<UpstreamState> upstream;
  bool is_up = false;
  Instant since{};                // it has been up, or down
  Instant awaited_since{};        // the last reason to reconnect
  Instant reconnected_at{};
  bool operator==(const Stream&) const = default;
};

// pg_rewind failed although its source was fine: it is tried again, but not all the time.
struct FailedRewind {
  std::string why;
  Instant again_at{};
  bool operator==(const FailedRewind&) const = default;
};

struct Memory {
  std::shared_ptr<const Cluster> last_locked_view;  // last view that had a leader
  Lsn last_lsn;                                     // own LSN at the last beat of loop_wait
  Lsn kept_up_to;                                   // own LSN when this standby last had all that its leader had published; 0: never
  Instant unresponsive_at{};                        // when a primary that took no connections was last killed
  bool unresponsive_again = false;                  // ... and that was not the first time lately
  bool was_paused = false;
  bool owes_a_start = false;                        // the agent stopped the server, for a switchover or a repair: a pause does not keep it down
  Instant resumed_at{};                             // when the last pause ended; 0: none since the agent started
  std::optional<Instant> stopped_after_pause;       // of the pause that ended then, its primary is known to have stopped
  bool recovering = false;                          // a start was tried and not judged yet
  bool start_failed = false;                        // ... and it failed
  int failed_starts = 0;                            // in a row; also clones and rewinds
  Instant retry_at{};                               // no other start, clone or rewind before
  Instant crash_recovery_at{};                      // when single-user recovery began; 0: it does not run
  std::optional<Milliseconds> start_timeout;        // of a requested restart
  Instant leaderless_since{};                       // 0: there is a leader
  std::optional<Takeover> takeover;                 // of the present term, until the promotion has ended
  Instant acquire_asked_at{};                       // when the lease was last asked for; 0: not since there was a leader
  Revision acquire_asked_on;                        // the view it was asked on
  MemberName failover_witness;                      // it answered from a timeline that the store does not know...
  Revision failover_witnessed_on;                   // ...while /sync had this version
  Revision sync_revision_won_on;                    // version of /sync that the won race was judged by
  Instant abstain_until{};                          // after a failed pre_promote or repeated failed promotions
  bool pre_promote_failed = false;
  int failed_promotions = 0;
  std::optional<PromotionProgress> promotion;
  Instant promoted_at{};                            // 0: not promoted by this process
  bool bootstrapping = false;
  Revision claimed_at;                              // version of /initialize that says so
  bool bootstrap_ended = false;                     // the task that creates the system ended, well or not
  std::optional<bool> post_bootstrap_ok;
  RewindState rewind = RewindState::kInitial;
  FailedRewind failed_rewind;                       // with kFailed
  bool only_a_copy_helps = false;                   // with kNeeded: pg_rewind would not see the difference
  Instant divergence_wanted_at{};                   // of the last trigger: an older comparison does not answer it
  std::string divergence_compared_with;             // leader and timeline that were compared last
  std::string follow_asked;                         // upstream that was last asked for
  Instant follow_asked_at{};
  Stream stream;
  std::string restarted_to_stream_from;             // leader and timeline for whose WAL this standby was restarted
  Instant checkpoint_asked_at{};                    // the one after a promotion; 0: not asked for
  bool role_event_seen = false;                     // some start/stop/role event was processed by this process
  SyncProgress sync;
  int sync_overrides_answered = 0;  // of PostgresNode::sync_overrides_ended
  std::optional<ScheduledRestart> scheduled_restart;
  std::map<std::string, Instant> retained_slots;    // slot -> last time its member was seen
  Instant copies_slots_since{};                     // when this standby began to await its turn to copy logical slots; 0: it lacks none
  Instant slot_copy_failed_at{};
  Instant copied_at{};                              // when this node's data was last copied from another one, or rewound
  Timeline last_timeline;                           // last known own timeline as a standby
  std::uint64_t request_term = 0;                   // lease term in which /failover is a request to this leader
  Instant leads_since{};                            // when that term began
  Revision request_seen_on;                         // version of the last /failover that this leader saw...
  Instant request_seen_at{};                        // ...and when it first did
  std::optional<CatchUp> catch_up;
  Instant leaving_sync_since{};                     // when this standby began to ask for its release; 0: it does not
  Instant left_sync_at{};                           // when that was granted
  Rhythm rhythm;
  Asked asked;
  Instant failsafe_extended_from{};                 // send time of the round the lease was last extended by
  Instant failsafe_asked_at{};
  Instant unprotected_since{};                      // synchronous mode asked for, but no synchronous standby
  bool operator==(const Memory&) const = default;
};

}  // namespace matriarch::model
