#include "rules/invariants.hpp"

#include <algorithm>
#include <cctype>
#include <fmt/format.h>
#include <set>

#include "model/letter_case.hpp"

namespace matriarch::rules {

using namespace model;

std::string Violation::text() const { return fmt::format("{}: {}", invariant, what); }

namespace {

// ---- facts, derived here once more ---------------------------------------------------------------------------------

bool runs_as_primary(const Observation& seen) {
  return seen.postgres.is_running && (seen.postgres.is_primary || seen.postgres.role == PostgresRole::kPromoted);
}

// Somebody else's name is in the leader key, on a view that is not older than our own acquisition.
bool another_leads(const Observation& seen) {
  const Cluster& cluster = seen.cluster();
  const bool view_is_old = seen.lease.holds(seen.now) && cluster.revision.value < static_cast<std::int64_t>(seen.lease.term);
  return cluster.leader && cluster.leader->name != seen.me() && !view_is_old;
}

bool lease_is_definitely_gone(const Observation& seen) {
  const bool had_one = seen.lease.term != 0 || seen.lease.outcome == LeaseOutcome::kLost || seen.lease.outcome == LeaseOutcome::kReleased;
  return another_leads(seen) || (had_one && !seen.lease.holds(seen.now));
}

std::set<std::string> lower(const std::set<MemberName>& names) {
  std::set<std::string> result;
  for (const MemberName& name : names) result.insert(model::lower(name.text));
  return result;
}
bool same_name(const MemberName& a, const MemberName& b) { return model::equal_without_case(a.text, b.text); }

bool is_in_sync_set(const SyncKey& sync, const MemberName& name) {
  return same_name(sync.leader, name) || lower(sync.voters).contains(model::lower(name.text));
}

Lsn position_in_history(const Cluster& cluster, Lsn lsn, Timeline timeline) {
  if (!cluster.history || !timeline.known()) return lsn;
  for (const auto& line : cluster.history->lines) {
    if (line.timeline == timeline) return std::min(lsn, line.lsn);
  }
  return lsn;
}

// An operator's request that names this node and is not for later.
bool asked_for_me(const Observation& seen) {
  const auto& request = seen.cluster().failover;
  return request && request->candidate == seen.me();
}
bool request_steers(const Observation& seen) {
  const auto& request = seen.cluster().failover;
  const auto& sync = seen.cluster().sync;
  if (!request || request->schedule_unreadable || (request->scheduled_at && *request->scheduled_at > seen.wall_now)) return false;
  // Who gave way was replaced since.
  return !request->is_switchover() || !seen.dynamic().synchronous() || !sync.active() || same_name(sync.leader, request->leader);
}

// An answer to a question that was asked after the leader had gone.
template <typename Test>
bool any_peer(const Observation& seen, const Decision& decision, Test test) {
  return std::any_of(seen.peers.begin(), seen.peers.end(), [&](const auto& peer) {
    const PeerStatus& answer = peer.second;
    return answer.reachable && answer.asked_at >= decision.memory.leaderless_since() && test(answer);
  });
}

class Checker {
 public:
  Checker(const Observation& seen, const Decision& decision) : seen_(seen), decision_(decision) {}

  std::vector<Violation> run() {
    if (seen_.store.cluster) check_step();
    for (const Action& action : decision_.actions) std::visit(*this, action);
    return std::move(violations_);
  }

  // ---- one action each ---------------------------------------------------------------------------------------------

  void operator()(const AcquireLease& acquire) {
    if (!seen_.store.cluster) return broken("S4", "the lease is requested without a view of the store");
    if (acquire.replaces) return check_replacement(acquire);
    if (seen_.cluster().is_led_by(seen_.me()) || is_new_cluster()) return;  // binding our own key; the creator of the cluster
    if (has_other_system()) broken("S12", "a node of another cluster requests the lease");
    if (seen_.dynamic().pause) return;
    if (runs_as_primary(seen_)) check_primary_that_acquires();
    else if (!seen_.postgres.is_running && seen_.postgres.has_unlogged_rows) check_only_member_that_acquires();
    else check_standby_that_acquires();
  }

  void operator()(const ReleaseLease&) {
    if (!seen_.dynamic().pause && runs_as_primary(seen_)) broken("S8", "the lease is released while a primary is running");
  }

  void operator()(const ExtendLease& extend) {
    const auto& round = seen_.failsafe_round;
    if (!round || !round->accepted || round->sent_at != extend.sent_at) broken("S14", "the lease is extended without the consent of all members");
    if (!seen_.dynamic().failsafe_mode) broken("S14", "the lease is extended though failsafe mode is off");
  }

  void operator()(const StartTask& start) {
    const bool takes_it_over = model::pre_empts(start.request) && seen_.is_leader();
    if ((seen_.task && !takes_it_over) || ++tasks_ > 1) broken("S17", fmt::format("task {} is started while another task controls the server", start.request.name));
    check_upstream(start.request.upstream);
    if (seen_.store.cluster) check_task(start.request);
  }

  void operator()(const FollowByReload& follow) { check_upstream(follow.upstream); }
  void operator()(const FencePostgres&) {
    if (seen_.dynamic().pause) broken("S16", "PostgreSQL is killed while the cluster is paused");
  }

  void operator()(const NameCandidate& named) { (*this)(ClearFailover{named.expected}); }
  void operator()(const ClearFailover&) {
    const bool holds = seen_.cluster().is_led_by(seen_.me()) || seen_.lease.holds(seen_.now);
    if (!holds) broken("S20", "/failover is cleared by a node that is not the leader");
  }

  void operator()(const WriteSync& write) {
    const SyncKey& recorded = seen_.cluster().sync;
    const bool keeps_the_set = write.leader == recorded.leader && write.voters == recorded.voters && write.quorum == recorded.quorum;
    if (runs_as_primary(seen_) && recorded.has_deposed(seen_.me()) && !asked_for_me(seen_) && !seen_.dynamic().pause) broken("S32", "a primary that was replaced writes /sync");
    if (!seen_.lease.holds(seen_.now)) check_write_of_standby(write, keeps_the_set);
    else if (write.leader != seen_.me() && !(keeps_the_set && write.fenced != recorded.fenced)) broken("S7", "/sync is written by a node that is not the leader");
    if (keeps_the_set) return;
    const int voters = static_cast<int>(write.voters.size());
    if (write.quorum < 0 || (write.quorum > 0 && write.quorum >= voters)) broken("S26", "/sync gets a quorum that other members cannot read");
    if (std::any_of(write.voters.begin(), write.voters.end(), [](const MemberName& name) { return name.text.find(',') != std::string::npos; })) {
      broken("S26", "/sync gets a name with a comma");
    }
    if (runs_as_primary(seen_)) check_overlap(write.voters, write.quorum, seen_.postgres.sync_names, "/sync");
  }

  void operator()(const SetSyncNames& set) {
    const SyncKey& sync = seen_.cluster().sync;
    if (runs_as_primary(seen_) && seen_.dynamic().synchronous() && sync.active() && same_name(sync.leader, seen_.me())) {
      check_overlap(sync.voters, sync.quorum, parse_sync_names(set.text), "synchronous_standby_names");
    }
  }

  void operator()(const Exit& exit) {
    if (exit.set_data_aside && (seen_.lease.holds(seen_.now) || seen_.cluster().is_led_by(seen_.me()))) {
      broken("S18", "the lock holder's data directory is renamed");
    }
  }

  template <typename Other>
  void operator()(const Other&) {}

 private:
  void broken(std::string_view invariant, std::string what) { violations_.push_back({invariant, std::move(what)}); }

  template <typename Wanted>
  bool has() const {
    return std::any_of(decision_.actions.begin(), decision_.actions.end(), [](const Action& action) { return std::holds_alternative<Wanted>(action); });
  }

  bool has_other_system() const {
    const auto expected = seen_.cluster().system_id();
    return seen_.postgres.data_directory == DataDirectory::kPresent && expected && seen_.postgres.system_id && seen_.postgres.system_id->valid() && *expected != *seen_.postgres.system_id;
  }

  bool is_new_cluster() const { return decision_.memory.bootstrap.has_value(); }

  // ---- the whole step ----------------------------------------------------------------------------------------------

  // S15: a primary that has definitely lost the lease does not outlive the step that notices it.
  void check_step() {
    if (seen_.dynamic().pause || !runs_as_primary(seen_) || is_new_cluster() || !lease_is_definitely_gone(seen_)) return;
    const auto& task = seen_.task;
    const bool dies_already = task && task->request.kind == TaskKind::kDemote && task->request.demote == DemoteMode::kImmediateNoLock;
    const bool takes_it_again = seen_.cluster().is_unlocked() && (has<AcquireLease>() || seen_.lease.acquiring);
    if (!dies_already && !takes_it_again && !has<FencePostgres>()) broken("S15", "a primary keeps running without the lease");
    if (has<GrantPermit>() && !takes_it_again) broken("S15", "another member's lease would be renewed");
  }

  // ---- the take-over -----------------------------------------------------------------------------------------------

  // Without the lease: a seal, its withdrawal, or the commit.
  void check_write_of_standby(const WriteSync& write, bool keeps_the_set) {
    const SyncKey& sync = seen_.cluster().sync;
    if (!sync.is_voter(seen_.me()) || (!sync.is_sealed() && !(keeps_the_set && sync.offer != 0 && write.fenced.contains(sync.leader)))) {
      return broken("S7", "/sync is written by a node that is not the leader");
    }
    for (const MemberName& name : sync.fenced) {
      if (name != (keeps_the_set ? sync.leader : seen_.me()) && !write.fenced.contains(name)) broken("S32", "a standby lifts a fence");
    }
    if (keeps_the_set) return;
    const auto votes = std::count_if(seen_.peers.begin(), seen_.peers.end(), [&](const auto& peer) {
      const PeerStatus& answer = peer.second;
      const bool is_ahead = answer.lsn > seen_.postgres.lsn && answer.timeline >= seen_.postgres.replica_timeline;
      return sync.is_voter(peer.first) && answer.cut_for == sync.revision && answer.is_complete == true && !is_ahead;
    });
    if (write.expected != sync.revision || seen_.cut_for != sync.revision || votes < sync.quorum) broken("S32", "a fast failover proceeds without the votes for this fence");
    if (agreed_to_a_primary_without_store()) broken("S14", "a fast failover is made by a standby that accepted a primary in failsafe mode");
  }

  void check_replacement(const AcquireLease& acquire) {
    const SyncKey& sync = seen_.cluster().sync;
    const bool is_deposed = sync.leader == seen_.me() && sync.has_deposed(acquire.replaces->name) && acquire.sync_revision == sync.revision;
    if (!is_deposed && seen_.fenced_by_command != acquire.replaces) broken("S32", "the leader key is taken from a holder that is not fenced");
  }

  // ---- the race ----------------------------------------------------------------------------------------------------

  void check_primary_that_acquires() {
    const Cluster& cluster = seen_.cluster();
    if (seen_.postgres.timeline < cluster.timeline()) broken("S11", "a primary on an old timeline requests the lease");
    const bool was_renamed = seen_.dynamic().pause && !seen_.former_name.empty() && same_name(cluster.sync.leader, seen_.former_name);
    const bool is_replaced = seen_.dynamic().synchronous() && cluster.sync.active() && !same_name(cluster.sync.leader, seen_.me()) && !was_renamed;
    if (is_replaced) broken("S11", "a primary that is not the leader in /sync requests the lease");
    if (any_peer(seen_, decision_, [&](const PeerStatus& answer) { return answer.timeline > seen_.postgres.timeline; })) {
      broken("S11", "a primary requests the lease though a member is on a higher timeline");
    }
  }

  void check_only_member_that_acquires() {
    const Cluster& cluster = seen_.cluster();
    const auto& control = seen_.postgres.control;
    if (!control || control->checkpoint_lsn < cluster.status.optime) broken("S10", "a stopped server requests the lease with less WAL than it had before");
    if (!cluster.sync.voters.empty()) broken("S10", "a stopped server requests the lease though another member may have more WAL");
  }

  void check_standby_that_acquires() {
    if (seen_.settings->tags.nofailover() && !asked_for_me(seen_)) broken("S10", "a node tagged nofailover requests the lease");
    const bool watchdog_is_missing = seen_.settings->watchdog.mode == WatchdogMode::kRequired && !seen_.watchdog_healthy;
    if (watchdog_is_missing && !request_steers(seen_)) broken("S10", "a node without its required watchdog requests the lease");
    if (!request_steers(seen_)) check_automatic_race();
    else if (seen_.cluster().failover->is_switchover()) check_votes();
    if (!asked_for_me(seen_) && any_peer(seen_, decision_, [](const PeerStatus& answer) { return answer.in_recovery == false; })) {
      broken("S13", "a standby requests the lease though a member is running as a primary");
    }
    if (agreed_to_a_primary_without_store()) broken("S14", "a standby requests the lease though it accepted a primary in failsafe mode");
    const auto& listed = seen_.cluster().failsafe;
    if (seen_.dynamic().failsafe_mode && listed && !listed->empty() && !listed->contains(seen_.me())) {
      broken("S14", "a node outside the failsafe topology requests the lease");
    }
  }

  // Whatever the mode says by now: the word was given.
  bool agreed_to_a_primary_without_store() const {
    const auto& record = seen_.failsafe;
    return record && record->active(seen_.now, seen_.dynamic().timing.ttl) && !record->name.empty() && record->name != seen_.me();
  }

  void check_automatic_race() {
    const Cluster& cluster = seen_.cluster();
    const DynamicSettings& dynamic = seen_.dynamic();
    const auto allowed = static_cast<std::uint64_t>(std::max<std::int64_t>(dynamic.maximum_lag_on_failover, 0));
    if (dynamic.synchronous() && cluster.sync.active() && is_in_sync_set(cluster.sync, seen_.me())) {
      const Lsn seen_here = decision_.memory.evidence.kept_up_to.known() ? decision_.memory.evidence.kept_up_to : cluster.status.optime;
      const bool has_all_it_had = reaches(seen_.postgres.lsn, published_position(cluster, seen_.me()).value_or(seen_here));
      if (!has_all_it_had) broken("S10", "a member of the synchronous set requests the lease with less WAL than it had before");
    } else if (bytes_behind(seen_.postgres.lsn, cluster.status.optime) > allowed) {
      broken("S10", "a lagging standby requests the lease");
    }
    if (dynamic.check_timeline && !dynamic.standby_cluster && seen_.postgres.replica_timeline < cluster.timeline()) {
      broken("S11", "a standby on an old timeline requests the lease");
    }
    if (!counts_votes() && dynamic.synchronous() && cluster.sync.active() && !is_in_sync_set(cluster.sync, seen_.me()) && !is_past_restarted_set()) {
      broken("S10", "a node outside the synchronous set requests the lease");
    }
    check_votes();
  }

  // S31: more than `quorum` of the set have answered with no more than is here, and not all of them are complete.
  bool is_past_restarted_set() const {
    int passed = 0, complete = 0;
    for (const auto& [name, answer] : seen_.peers) {
      if (!answer.reachable || answer.asked_at < decision_.memory.leaderless_since() || !is_in_sync_set(seen_.cluster().sync, name)) continue;
      if (!answer.lsn.known() || position_in_history(seen_.cluster(), answer.lsn, answer.timeline) > seen_.postgres.lsn) continue;
      ++passed;
      if (answer.is_complete != false) ++complete;
    }
    return !seen_.postgres.may_have_own_wal && passed > seen_.cluster().sync.quorum && complete < passed;
  }

  bool counts_votes() const {
    const SyncKey& sync = seen_.cluster().sync;
    return seen_.dynamic().synchronous() && sync.active() && (seen_.dynamic().synchronous_mode == SynchronousMode::kQuorum || sync.quorum > 0);
  }
  void check_votes() {
    if (counts_votes() && !has_votes()) broken("S6", "a node requests the lease without the votes of the synchronous set");
  }

  // A vote is a member of the set that answered, is in recovery, and does not claim to be further than we are: on a later timeline, or on the
  // same one, as far as the cluster's history goes along it. Earlier timelines are left to the tables: only what is certainly no vote is refused.
  bool has_votes() const {
    const Cluster& cluster = seen_.cluster();
    const SyncKey& sync = cluster.sync;
    const Timeline timeline = seen_.postgres.received_timeline.known() ? seen_.postgres.received_timeline : seen_.postgres.replica_timeline;
    const Lsn mine = position_in_history(cluster, seen_.postgres.lsn, timeline);
    if (same_name(sync.leader, seen_.me())) return true;
    if (!is_in_sync_set(sync, seen_.me())) return is_past_restarted_set();
    if (seen_.postgres.may_have_own_wal && sync.quorum > 0) return false;
    int votes = 0;
    for (const auto& [name, answer] : seen_.peers) {
      const bool has_all_it_had = reaches(answer.lsn, published_position(cluster, name).value_or(Lsn{}));
      const bool counts = answer.reachable && answer.lsn.known() && has_all_it_had && answer.asked_at >= decision_.memory.leaderless_since();
      const bool is_later = answer.timeline.known() && timeline.known() && answer.timeline > timeline;
      const bool is_certainly_ahead = is_later || (answer.timeline == timeline && position_in_history(cluster, answer.lsn, timeline) > mine);
      if (counts && !is_certainly_ahead && is_in_sync_set(sync, name)) ++votes;
    }
    return votes >= sync.quorum;
  }

  static bool starts_a_server(TaskKind kind) {
    return kind == TaskKind::kStart || kind == TaskKind::kFollow || kind == TaskKind::kPromote || kind == TaskKind::kRestart || kind == TaskKind::kPostBootstrap;
  }

  // ---- tasks -------------------------------------------------------------------------------------------------------

  void check_task(const TaskRequest& request) {
    const Cluster& cluster = seen_.cluster();
    const bool leads = cluster.is_led_by(seen_.me()) || (seen_.lease.holds(seen_.now) && !another_leads(seen_));
    const bool paused = seen_.dynamic().pause;
    if (has_other_system() && !paused && starts_a_server(request.kind)) broken("S12", fmt::format("a node of another cluster runs {}", request.name));
    switch (request.kind) {
      case TaskKind::kPromote: check_promotion(); break;
      case TaskKind::kStart:
        if (!seen_.lease.holds(seen_.now)) broken("S4", "a primary is started without the lease");
        if (paused) broken("S16", "PostgreSQL is started while the cluster is paused");
        break;
      case TaskKind::kDemote:
        if (paused && !cluster.failover) broken("S16", "a primary is demoted without a request while the cluster is paused");
        break;
      case TaskKind::kBootstrap:
      case TaskKind::kBootstrapStandbyLeader:
        if (paused) broken("S16", "a cluster is created while paused");
        if (seen_.postgres.data_directory != DataDirectory::kEmpty) broken("S18", "a cluster is created over existing data");
        if (cluster.leader) broken("S18", "a cluster is created though there is already a leader");
        break;
      case TaskKind::kClone:
        if (paused) broken("S16", "a base backup is taken while the cluster is paused");
        if (seen_.postgres.data_directory != DataDirectory::kEmpty) broken("S18", "existing data is replaced by a base backup without a request");
        if (leads) broken("S18", "the lock holder's data is replaced");
        break;
      case TaskKind::kReinitialize:
        if (leads && !seen_.dynamic().standby_cluster) broken("S18", "the lock holder's data is replaced");
        if (!cluster.leader && !seen_.dynamic().standby_cluster && !agreed_to_a_primary_without_store()) broken("S18", "data is replaced though there is no leader to copy from");
        break;
      case TaskKind::kRewind:
        if (leads && !seen_.dynamic().standby_cluster) broken("S18", "the lock holder's data is rewound");
        if (paused && runs_as_primary(seen_)) broken("S16", "a running primary is rewound while the cluster is paused");
        break;
      case TaskKind::kPostBootstrap:
      case TaskKind::kFollow:
      case TaskKind::kRestart:
      case TaskKind::kCrashRecovery:
      case TaskKind::kCopySlots: break;
    }
  }

  void check_promotion() {
    const Cluster& cluster = seen_.cluster();
    if (seen_.lease.outcome != LeaseOutcome::kHeld || !seen_.lease.holds(seen_.now)) broken("S4", "a promotion starts without the lease");
    if (!seen_.lease.armed) broken("S4", "a promotion starts while the guardian is not watching the lease");
    if (!seen_.store.fresh) broken("S4", "a promotion is based on a view from before the lease was acquired");
    if (!cluster.is_led_by(seen_.me())) broken("S4", "a promotion starts though the view shows another leader or none");
    if (seen_.lease.valid_until - seen_.now < seen_.fence_budget) broken("S4", "a promotion starts with too little of the lease left");
    const bool is_signalled = seen_.postgres.role == PostgresRole::kPromoted;  // the signal cannot be taken back
    if (seen_.dynamic().synchronous() && !is_signalled && !same_name(cluster.sync.leader, seen_.me())) broken("S7", "a promotion starts before /sync names the new leader");
    const bool was_asked_for = cluster.failover && cluster.failover->candidate == seen_.me();
    if (seen_.dynamic().pause && !was_asked_for) broken("S16", "a promotion starts without a request while the cluster is paused");
    if (seen_.dynamic().standby_cluster) broken("S16", "a promotion starts in a standby cluster");
  }

  void check_upstream(const std::optional<Upstream>& upstream) {
    if (!upstream) return;
    if (!upstream->name.empty() && upstream->name == seen_.me()) broken("S22", "a node would follow itself");
    if (seen_.store.cluster && seen_.cluster().sync.fenced.contains(upstream->name)) broken("S32", "a node would follow a fenced member");
    const auto& remote = seen_.dynamic().standby_cluster;
    const std::string restore = remote ? remote->restore_command : std::string();
    const std::string cleanup = remote ? remote->archive_cleanup_command : std::string();
    if (upstream->restore_command != restore || upstream->archive_cleanup_command != cleanup) {
      broken("S22", "a command that is not in the configuration would be run");
    }
  }

  // S6, S9: with `names` in effect, at most `quorum` of the voters may lack a commit that is confirmed from now on.
  void check_overlap(const std::set<MemberName>& voters, int quorum, const SyncNames& names, std::string_view what) {
    const auto universe = lower(voters);
    auto waited = lower(names.members);
    const bool blocks_everything = waited == std::set<std::string>{"__patroni_strict_sync_replica_placeholder__"} && names.num > 0;
    if (universe.empty() || blocks_everything) return;
    const int outside = static_cast<int>(std::count_if(waited.begin(), waited.end(), [&](const std::string& name) { return !universe.contains(name); }));
    const int needed = names.kind == SyncNames::Kind::kPriority ? std::min(names.num, static_cast<int>(waited.size())) : names.num;
    const int confirmed = std::max(0, needed - outside);
    if (quorum < static_cast<int>(universe.size()) - confirmed) {
      broken("S9", fmt::format("{} would allow the promotion of a synchronous standby that lacks acknowledged commits", what));
    }
  }

  const Observation& seen_;
  const Decision& decision_;
  std::vector<Violation> violations_;
  int tasks_ = 0;
};

}  // namespace

std::vector<Violation> check(const Observation& seen, const Decision& decision) {
  if (!seen.settings) return {};
  return Checker(seen, decision).run();
}

}  // namespace matriarch::rules
