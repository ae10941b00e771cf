// What the rules remember from one decision to the next. It is lost when the agent restarts.
//
// Safety depends on `Evidence` and `SyncProgress`. Without the rest a node is only slower, or repeats itself.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>

#include "model/restart.hpp"
#include "model/cluster.hpp"
#include "model/peer.hpp"
#include "model/postgres.hpp"
#include "model/time.hpp"

namespace matriarch::model {

// When something happened, if it has. What has not is before every instant, also with a time added: `now < tried_at + pause` is false.
using Moment = std::optional<Instant>;
inline Moment operator+(const Moment& moment, Instant::duration later) { return moment ? Moment(*moment + later) : std::nullopt; }
inline Instant latest(Instant instant, const Moment& moment) { return moment > instant ? *moment : instant; }

// What is known about divergence from the leader (`matriarch rules`, "rewind").
enum class RewindState { kInitial, kCheckpointDone, kCheck, kNeeded, kNotNeeded, kSucceeded, kFailed };

// Who confirmed what since synchronous_standby_names last changed.
struct SyncProgress {
  std::string text;               // the names in effect, as last seen
  Moment changed_at;              // when they were first seen; the walsenders may take a moment longer
  Lsn flush_at_change;            // own flush LSN after the change took effect everywhere; 0: not known yet
  std::set<MemberName> ready;     // reached flush_at_change since
  std::string asked;              // the names that were last asked for
  Moment asked_at;                // when, while they are awaited
  std::map<MemberName, Lsn> silent;  // standbys that neither confirmed nor answered, and the position at which each stopped
  Moment stalled_at;              // the first look at the server since commits hang
  std::map<MemberName, Lsn> stalled;  // what the standbys that were behind had flushed then
  Moment silence_at;              // when one was last found to be silent
  Milliseconds patience{0};       // how long commits hang before the next one is
  std::map<MemberName, Instant> slow_since;  // synchronous standbys that replay clearly slower than another
  std::set<MemberName> too_slow;  // those of them that have done so for long enough to be replaced
  int moves_for_speed = 0;        // such replacements in a row, each within an hour of the last
  Moment moved_for_speed_at;
  bool strict_warned = false;
  bool operator==(const SyncProgress&) const = default;
};

// When something periodic was last done, so that changes of positions alone are written once a loop_wait.
struct Rhythm {
  Moment member_written_at, status_written_at, slots_synced_at, position_noted_at;
  std::uint64_t status_term = 0;  // of the lease under which that was
  Lsn status_optime;              // the position that was written then
  std::string slots_synced_for;   // members and role the slots were last reconciled for
  bool operator==(const Rhythm&) const = default;
};

// When each kind of input was last asked for, so that an answer that changes nothing does not ask for itself again.
struct Asked {
  Moment positions, view, control, history, divergence, cut;
  bool operator==(const Asked&) const = default;
};

// The steps of a take-over that does not wait for the lease's end.
struct TakeoverTimes {
  Moment suspected_at, cut_began_at, cut_at, committed_at;
  bool operator==(const TakeoverTimes&) const = default;
};

// How this node came to lead, for the record of it.
struct Takeover {
  MemberName from;                // who led before; empty: nobody known
  std::string because;            // "switchover", "failover": asked for; "no leader"
  Instant noticed_at{}, won_at{};
  bool has_all_wal = false;       // that was confirmed: the archive can add nothing to it
  std::optional<TakeoverTimes> before_lease_end;
  std::string how = {};           // "switchover", "stop" of its service, "restart" of this node, "forced", "failover"; empty: not known
  Lsn published = {};             // how far the leader before had said that it was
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
  Moment since;                   // it has been up, or down
  Moment awaited_since;           // the last reason to reconnect
  Moment reconnected_at;
  bool operator==(const Stream&) const = default;
};

// pg_rewind failed although its source was fine: it is tried again, but not all the time.
struct FailedRewind {
  std::string why;
  Instant again_at{};
  bool operator==(const FailedRewind&) const = default;
};

// Where the leader stood at some time after this standby's start. Whatever the standby confirmed before lies below it.
struct LeadersPosition {
  std::string server_start;       // PostgresNode::postmaster_start_time
  MemberName leader;
  Timeline timeline;
  Lsn lsn;
  Instant told_at;
  bool is_reached = false;
  bool operator==(const LeadersPosition&) const = default;
};

// An answer that shows that this node's data, or the store, has gone back. The member's silence takes nothing back.
struct Witness {
  MemberName name;
  PeerStatus answer;
  Revision sync_revision;
  bool operator==(const Witness&) const = default;
};

// ---- by role: forgotten when the leader key changes hands -------------------------------------------------------------

struct Following {
  std::optional<LeadersPosition> told;  // until the store has named that leader again
  bool operator==(const Following&) const = default;
};

struct Electing {
  Instant since;                  // safety: a position counts only if it was measured after this (S6)
  std::optional<TakeoverTimes> before_lease_end;  // the key of a fenced holder still stands
  bool operator==(const Electing&) const = default;
};

struct Leading {
  std::optional<Takeover> takeover;  // until the promotion has ended. Safety: without it, the key was not won in a race
  std::optional<std::uint64_t> serving_term;  // the lease's term in which /failover is a request to this leader
  std::optional<CatchUp> catch_up;
  Revision request_seen_on;       // version of the last /failover...
  Moment request_seen_at;         // ...and when it was first seen
  bool operator==(const Leading&) const = default;
};

// ---- what outlives a role ---------------------------------------------------------------------------------------------

struct Pause {
  bool is_on = false;
  Moment ended_at;                // the last one
  bool primary_has_stopped = false;  // the primary of that one, for certain
  bool operator==(const Pause&) const = default;
};

// Who may lead is judged by this (docs/reference/invariants.md S6, S10, S13).
struct Evidence {
  std::shared_ptr<const Cluster> last_locked_view;  // last view that had a leader
  Lsn kept_up_to;                 // own LSN when this standby last had all that its leader had published
  Pause pause;
  std::optional<LeadersPosition> goal;  // a standby that has reached it is complete
  bool has_served = false;        // as the primary under this agent, and the data is still that
  std::optional<Witness> witness;
  std::optional<Revision> won_as_furthest_on;  // version of /sync outside of which this node won the race
  Revision sync_revision_won_on;  // version of /sync that the won race was judged by
  int sync_overrides_answered = 0;  // of PostgresNode::sync_overrides_ended
  bool operator==(const Evidence&) const = default;
};

// Of this node's WAL with the leader's.
struct Comparison {
  RewindState state = RewindState::kInitial;
  FailedRewind failed_rewind;     // with kFailed
  bool only_a_copy_helps = false; // with kNeeded: pg_rewind would not see the difference
  Moment wanted_at;               // the last trigger: an older comparison does not answer it
  std::string with;               // leader and timeline that were compared last
  bool operator==(const Comparison&) const = default;
};

// Attempts to bring the server up.
struct Starts {
  bool is_owed = false;           // the agent stopped it, for a switchover or a repair: a pause does not keep it down
  bool recovering = false;        // a start was tried and not judged yet
  bool last_failed = false;
  int failures = 0;               // in a row; also clones and rewinds
  Moment retry_at;                // no other start, clone or rewind before
  Moment crash_recovery_at;       // when single-user recovery began, while it runs
  std::optional<Milliseconds> timeout;  // of a requested restart
  Moment unresponsive_at;         // when a primary that took no connections was last killed
  bool unresponsive_again = false;  // ... and that was not the first time lately
  bool role_event_seen = false;   // this agent has started, stopped or adopted the server
  bool operator==(const Starts&) const = default;
};

// Of a standby, that the leader's host is lost.
struct Suspicion {
  Moment since;                   // the first probe that was missed
  bool store_was_told = false;    // of this silence
  std::optional<Revision> sealed_on;  // the version of /sync that this node has tried to seal, until the outcome is known
  Moment sealed_for;              // the `since` of the silence that the last seal was about
  int missed_at_seal = 0;         // in this silence; the next seal waits for twice as many
  int false_alarms = 0;           // each doubles the patience
  Moment false_alarm_at;
  Moment false_alarm_for;         // the `since` of the last silence that was counted as one
  Moment command_run_at;
  bool operator==(const Suspicion&) const = default;
};

// Attempts to get the lock and to be promoted.
struct Candidacy {
  Moment asked_at;                // when the lease was last asked for, since another member led
  Revision asked_on;              // the view it was asked on
  Moment abstain_until;           // after a failed pre_promote or repeated failed promotions
  Timeline abstained_after;       // of the history at that time, which only a promotion that has succeeded changes
  bool pre_promote_failed = false;
  int failed_promotions = 0;
  Moment failed_at;               // the last of both
  std::optional<PromotionProgress> promotion;
  Moment yielded_at;              // when it gave the lock back in favour of a standby that is ready sooner
  Timeline yielded_on;            // that of its WAL then: it does so once in a failover
  bool operator==(const Candidacy&) const = default;
};

// Of those that have led before.
struct Predecessors {
  MemberName writer;              // of the newest timeline
  Timeline timeline;
  std::map<TroubleKind, Instant> troubles_seen_at;
  bool operator==(const Predecessors&) const = default;
};

struct Bootstrap {
  Revision claimed_at;            // version of /initialize that says so
  bool has_ended = false;         // the task that creates the system, well or not
  std::optional<bool> post_bootstrap_ok;
  bool operator==(const Bootstrap&) const = default;
};

// Of the server in recovery. It is so in every role: in an election, and as the leader of a standby cluster.
struct AsStandby {
  Lsn last_lsn;                   // at the last beat of loop_wait
  Timeline last_timeline;
  std::string follow_asked;       // upstream that was last asked for
  Moment follow_asked_at;
  Stream stream;
  std::string restarted_to_stream_from;  // leader and timeline for whose WAL it was restarted
  Moment copied_at;               // when its data was last copied from another node, or rewound
  Moment copies_slots_since;      // while it awaits its turn to copy logical slots
  Moment slot_copy_failed_at;
  Moment leaving_sync_since;      // while it asks for its release
  Moment left_sync_at;            // when that was granted
  bool operator==(const AsStandby&) const = default;
};

// Of the server as a primary. It can outlast the leader key: in a pause, and by the members' consent.
struct AsPrimary {
  Moment promoted_at;             // by this agent
  Moment leads_since;             // when it last began to serve under a new lease
  Moment checkpoint_asked_at;     // the one after a promotion
  std::map<std::string, Instant> retained_slots;  // slot -> last time its member was seen
  Moment failsafe_extended_from;  // send time of the round the lease was last extended by
  Moment failsafe_asked_at;
  bool is_unprotected = false;    // synchronous mode asked for, but no synchronous standby
  Moment doubted_at;              // when it last asked the store, because its synchronous standbys are silent
  bool may_be_replaced = false;   // the store is silent too: routers are told to look elsewhere
  bool operator==(const AsPrimary&) const = default;
};

struct Memory {
  std::variant<Following, Electing, Leading> role;  // by the leader key; the prologue sets it
  Evidence evidence;
  SyncProgress sync;
  Comparison comparison;
  Starts starts;
  Candidacy candidacy;
  Predecessors predecessors;
  Suspicion suspicion;
  std::optional<Bootstrap> bootstrap;  // while this node creates the cluster
  AsStandby standby;
  AsPrimary primary;
  std::optional<ScheduledRestart> scheduled_restart;
  Rhythm rhythm;
  Asked asked;

  Moment leaderless_since() const {
    const auto* electing = std::get_if<Electing>(&role);
    return electing ? Moment(electing->since) : std::nullopt;
  }
  bool operator==(const Memory&) const = default;
};

}  // namespace matriarch::model
