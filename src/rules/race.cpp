#include "rules/race.hpp"

#include <algorithm>
#include <fmt/format.h>

#include "model/timestamp.hpp"
#include "rules/facts.hpp"
#include "rules/failsafe.hpp"
#include "rules/house.hpp"
#include "rules/schedule.hpp"
#include "rules/slots.hpp"

namespace matriarch::rules {

using model::Cluster;
using model::Instant;
using model::Lsn;
using model::MemberName;
using model::Milliseconds;
using model::PeerStatus;
using model::Timeline;

// A lost answer to the acquisition, or a guard that moved: look again, then try again.
constexpr Milliseconds kAcquireAgainAfter{300};
constexpr Milliseconds kHeadStartWithSlots{500};

Lsn position_in_history(const Cluster& cluster, Lsn lsn, Timeline timeline) {
  if (!cluster.history || !timeline.known()) return lsn;
  for (const auto& line : cluster.history->lines) {
    if (line.timeline == timeline) return std::min(lsn, line.lsn);
  }
  return lsn;
}

// ---- this node -----------------------------------------------------------------------------------------------------

bool watchdog_allows(const Situation& s) {
  return s.seen.settings->watchdog.mode != model::WatchdogMode::kRequired || s.seen.watchdog_healthy;
}

bool is_in_sync_set(const Situation& s, const MemberName& name) { return sync_active(s) && cluster(s).sync.is_leader_or_voter(name); }

bool is_far_behind(const Situation& s, Lsn lsn) {
  const auto allowed = std::max<std::int64_t>(s.seen.dynamic().maximum_lag_on_failover, 0);
  return model::bytes_behind(lsn, cluster(s).status.optime) > static_cast<std::uint64_t>(allowed);
}

// What this agent saw itself counts where no slot tells; after a restart of the agent only all that the leader published proves it.
bool has_gone_back(const Situation& s, const MemberName& name, Lsn lsn) {
  if (const auto published = model::published_position(cluster(s), name)) return !model::reaches(lsn, *published);
  if (name != me(s)) return false;
  return !model::reaches(lsn, s.memory.evidence.kept_up_to.known() ? s.memory.evidence.kept_up_to : cluster(s).status.optime);
}

bool may_lack_commits(const Situation& s) { return is_in_sync_set(s, me(s)) && has_gone_back(s, me(s), s.seen.postgres.lsn) && !was_asked_for(s); }

// A member of the synchronous set has every confirmed commit, however far the leader's own position ran ahead. That is so for what
// it was when it confirmed them: data brought back from an old backup or snapshot has its name, and not its commits.
bool is_lagging(const Situation& s, const MemberName& name, Lsn lsn) {
  return is_in_sync_set(s, name) ? has_gone_back(s, name, lsn) : is_far_behind(s, lsn);
}

bool is_outside_failsafe(const Situation& s, const MemberName& name) {
  const auto& listed = cluster(s).failsafe;
  return s.seen.dynamic().failsafe_mode && listed && !listed->empty() && !listed->contains(name);
}

bool timeline_is_checked(const Situation& s) { return s.seen.dynamic().check_timeline && !in_standby_cluster(s); }

bool my_timeline_is_behind(const Situation& s) { return s.seen.postgres.replica_timeline < cluster(s).timeline(); }

// ---- a request for failover or switchover --------------------------------------------------------------------------

// Somebody else than the one who was to give way was made the leader since, and may have confirmed commits, though he could not
// clear the request any more.
bool was_answered_already(const Situation& s) {
  const auto& request = cluster(s).failover;
  return unlocked(s) && request->is_switchover() && sync_active(s) && cluster(s).sync.leader != request->leader;
}

bool request_is_in_force(const Situation& s) {
  const auto& request = cluster(s).failover;
  if (!request || request->schedule_unreadable || was_answered_already(s)) return false;
  if (!request->scheduled_at) return true;
  const Schedule schedule = judge_schedule(s, *request->scheduled_at);
  // A serving leader drops a schedule that was missed. For the others what was due stays due: it may take a leader long to stop.
  const bool serves = has_lock(s) && s.seen.postgres.is_primary;
  return schedule == Schedule::kDue || (schedule == Schedule::kStale && !serves);
}

bool was_asked_for(const Situation& s) {
  const auto& request = cluster(s).failover;
  return request && request->candidate == me(s) && !request->is_switchover();
}

std::string_view action_name(const Situation& s) {
  const auto& request = cluster(s).failover;
  if (!request) return "failover";
  return request->is_switchover() ? "switchover" : "manual failover";
}

// ---- the contest ---------------------------------------------------------------------------------------------------

namespace {

// Members of the last view with a leader, then the failsafe map, then the present view.
Names known_members(const Situation& s) {
  Names names;
  const auto add_reachable = [&](const auto& members) {
    for (const auto& [name, member] : members) {
      if (!member.api_url.empty()) names.insert(name);
    }
  };
  if (s.memory.evidence.last_locked_view) add_reachable(s.memory.evidence.last_locked_view->members);
  if (s.seen.dynamic().failsafe_mode && cluster(s).failsafe) {
    for (const auto& [name, url] : *cluster(s).failsafe) names.insert(name);
  }
  add_reachable(cluster(s).members);
  names.erase(me(s));
  return names;
}

MemberName former_leader(const Situation& s) {
  if (sync_active(s)) return cluster(s).sync.leader;
  const auto& view = s.memory.evidence.last_locked_view;
  return view && view->leader ? view->leader->name : MemberName();
}

Lsn my_position(const Situation& s) { return position_in_history(cluster(s), s.seen.postgres.lsn, standby_timeline(s)); }

Lsn position_of(const Situation& s, const PeerStatus& answer) {
  return position_in_history(cluster(s), answer.lsn, answer.timeline);
}

bool is_former_sync_leader(const Situation& s, const MemberName& name) { return sync_active(s) && name == cluster(s).sync.leader; }

// A leader may be gone before it recorded where its timeline began: then the positions of two timelines cannot be compared, and what
// somebody on a later one has may have been confirmed.
bool is_on_later_timeline(const Situation& s, const PeerStatus& answer) {
  return answer.timeline.known() && standby_timeline(s).known() && answer.timeline > standby_timeline(s);
}
// I led last, by the record: since then nothing was confirmed without me, and whoever stayed on an earlier timeline has none of it.
bool is_left_behind(const Situation& s, const PeerStatus& answer) {
  return is_former_sync_leader(s, me(s)) && answer.timeline.known() && answer.timeline < standby_timeline(s);
}

// A member that cannot reach the store itself would block us for ever by being ahead; its word is good for one ttl.
bool cannot_win_itself(const Situation& s, const PeerStatus& answer) {
  if (sync_active(s) || !answer.dcs_last_seen || time_without_leader(s) <= ttl(s)) return false;
  return s.seen.wall_now - *answer.dcs_last_seen > ttl(s);
}

// Who counts as an opponent: it answered, may be promoted, and could win.
bool is_opponent(const Situation& s, const MemberName& name, const PeerStatus* answer) {
  return limitation_of(answer).empty() && !cannot_win_itself(s, *answer) && !is_outside_failsafe(s, name);
}

// It could lead as well as this node.
bool is_as_far(const Situation& s, const Contest& contest, const MemberName& name, const PeerStatus& answer) {
  const bool may_be_in_the_race = !sync_active(s) || cluster(s).sync.is_leader_or_voter(name);
  return is_opponent(s, name, &answer) && may_be_in_the_race && name != contest.former && answer.lsn.known() && position_of(s, answer) == my_position(s);
}

template <typename Judge>
std::optional<std::string> first_answer(const Situation& s, const Contest& contest, Judge judge) {
  for (const MemberName& name : contest.asked) {
    const PeerStatus* answer = answer_of(s, name, since_leaderless(s));
    if (!answer || !answer->reachable) continue;
    if (auto sentence = judge(name, *answer)) return sentence;
  }
  return std::nullopt;
}

}  // namespace

Contest contest(const Situation& s) {
  if (!request_is_in_force(s)) return {.asked = known_members(s), .former = former_leader(s)};
  // Asked for: the old leader does not compete, but has a vote, and the last published position may be its shutdown checkpoint.
  Contest requested{.check_lag = false, .former = cluster(s).failover->leader};
  for (const auto& [name, member] : cluster(s).members) {
    const bool is_in_sync_set = !sync_active(s) || cluster(s).sync.is_leader_or_voter(name);
    const bool is_of_use = name != cluster(s).failover->leader || votes_are_counted(s);
    if (name != me(s) && is_of_use && !member.api_url.empty() && is_in_sync_set) requested.asked.insert(name);
  }
  // Whoever said that it is a primary has to say otherwise (S13).
  for (const auto& [name, answer] : s.seen.peers) {
    if (answer.reachable && answer.in_recovery == false) requested.asked.insert(name);
  }
  return requested;
}

// Whoever it is: also a member that does not compete, such as one tagged nofailover.
std::optional<std::string> primary_still_alive(const Situation& s) {
  for (const auto& [name, unused] : s.seen.peers) {
    const PeerStatus* answer = answer_of(s, name, since_leaderless(s));
    if (answer && answer->reachable && answer->in_recovery == false) return fmt::format("Primary ({}) is still alive", name);
  }
  return std::nullopt;
}

std::optional<std::string> somebody_is_ahead(const Situation& s, const Contest& contest) {
  return first_answer(s, contest, [&](const MemberName& name, const PeerStatus& answer) -> std::optional<std::string> {
    const bool may_be_in_the_race = !sync_active(s) || cluster(s).sync.is_leader_or_voter(name);
    if (!is_opponent(s, name, &answer) || !may_be_in_the_race || is_former_sync_leader(s, name)) return std::nullopt;
    if (position_of(s, answer) <= my_position(s) || is_left_behind(s, answer)) return std::nullopt;
    return fmt::format("Wal position of {} is ahead of my wal position", name);
  });
}

std::optional<std::string> somebody_is_preferred(const Situation& s, const Contest& contest) {
  const int mine = my_tags(s).failover_priority();
  return first_answer(s, contest, [&](const MemberName& name, const PeerStatus& answer) -> std::optional<std::string> {
    const int theirs = answer.tags.failover_priority();
    if (theirs <= mine || !is_as_far(s, contest, name, answer)) return std::nullopt;
    return fmt::format("{} has equally tolerable WAL position and priority {}, while this node has priority {}", name, theirs, mine);
  });
}

// Whoever has the same WAL and the logical slots too spares their consumers a gap. It gets a moment, no more: its key tells only that it
// waits for slots, not that it has them.
std::optional<std::string> somebody_has_my_slots(const Situation& s, const Contest& contest) {
  const std::vector<std::string> missing = missing_slots(s);
  const bool is_anywhere = std::any_of(missing.begin(), missing.end(), [&](const std::string& name) { return cluster(s).status.slots.contains(name); });
  if (!is_anywhere || s.seen.now >= s.memory.leaderless_since() + kHeadStartWithSlots) return std::nullopt;
  return first_answer(s, contest, [&](const MemberName& name, const PeerStatus& answer) -> std::optional<std::string> {
    const model::Member* member = cluster(s).find(name);
    if (!member || member->data.contains("copies_slots") || member->data.contains("lacks_slots") || !is_as_far(s, contest, name, answer)) return std::nullopt;
    return fmt::format("{} has the same WAL, and the permanent logical slots that are missing here", name);
  });
}

std::optional<Instant> worth_waiting_until(const Situation& s, const Contest& contest) {
  const Names silent = without_answer(s, contest.asked, since_leaderless(s));
  if (silent.empty() || !poll_is_under_way(s, since_leaderless(s))) return std::nullopt;
  const bool only_the_old_leader = silent.size() == 1 && silent.contains(former_leader(s));
  const Milliseconds patience = only_the_old_leader || sync_active(s) ? kPatienceWithTheSilent : kPatienceWithReplicas;
  const Instant until = s.seen.peers_asked_at + patience;
  if (s.seen.now >= until) return std::nullopt;
  return until;
}

// I am one of leader and voters, and |{u in leader + voters: u is me, or u answered, is in recovery and not ahead of me}| >= quorum + 1; or
// nobody of them is ahead and I am the recorded leader myself.
bool votes_suffice(const Situation& s, const Contest& contest) {
  if (!votes_are_counted(s)) return true;
  const auto& sync = cluster(s).sync;
  // Who led, and was replaced, may have WAL of its own on a timeline of the same number: then no position proves anything. It is off the
  // record as soon as commits are confirmed without it; where no voter may lack a commit, being one is proof enough.
  if (!sync.is_leader_or_voter(me(s))) return false;
  const bool may_have_own_wal = s.seen.postgres.may_have_own_wal || may_write(s);
  if (may_have_own_wal && sync.quorum > 0 && !is_former_sync_leader(s, me(s))) return false;
  int votes = 0;
  bool former_is_ahead = false;
  for (const MemberName& name : contest.asked) {
    const PeerStatus* answer = answer_of(s, name, since_leaderless(s));
    if (!answer || !answer->reachable || !answer->lsn.known() || !sync.is_leader_or_voter(name)) continue;
    const bool is_ahead = is_on_later_timeline(s, *answer) || (position_of(s, *answer) > my_position(s) && !is_left_behind(s, *answer));
    if (is_ahead && is_former_sync_leader(s, name)) former_is_ahead = true;
    // Being unable to be promoted does not take back what a voter proves by its position. One that has less than it had proves nothing.
    if (!is_ahead && answer->in_recovery.value_or(false) && !has_gone_back(s, name, answer->lsn)) ++votes;
  }
  return votes >= sync.quorum || (!former_is_ahead && sync.leader == me(s));
}

// ---- may the leader give way? --------------------------------------------------------------------------------------

Names candidates(const Situation& s, bool exclude_candidate) {
  const auto& request = cluster(s).failover;
  const MemberName wanted = request ? request->candidate : MemberName();
  const bool only_the_wanted = !wanted.empty() && !exclude_candidate;
  const bool to_anybody = request && !request->is_switchover();
  Names names;
  for (const auto& [name, member] : cluster(s).members) {
    if (name == me(s) || member.api_url.empty() || member.tags.nofailover()) continue;
    if (exclude_candidate && name == wanted) continue;
    if (only_the_wanted && name != wanted) continue;
    if (sync_active(s) && !to_anybody && !cluster(s).sync.is_voter(name)) continue;
    names.insert(name);
  }
  return names;
}

namespace {

// Empty: it could take over.
std::string refusal_of(const Situation& s, const MemberName& name, const PeerStatus* answer) {
  if (const auto limitation = limitation_of(answer); !limitation.empty()) return fmt::format("Member {} is {}", name, limitation);
  if (!answer->disk_trouble.empty()) return fmt::format("Member {} has trouble with its disk: {}", name, answer->disk_trouble);
  if (is_outside_failsafe(s, name)) return fmt::format("Member {} is not in the failsafe topology", name);
  if (is_lagging(s, name, answer->lsn)) return fmt::format("Member {} exceeds maximum replication lag", name);
  const Timeline needed = cluster(s).timeline();
  if (s.seen.dynamic().check_timeline && (!answer->timeline.known() || answer->timeline < needed)) {
    return fmt::format("Timeline {} of member {} is behind the cluster timeline {}", answer->timeline, name, needed);
  }
  return {};
}

int needed_successors(const Situation& s, bool exclude_candidate) {
  const auto& request = cluster(s).failover;
  const bool one_is_wanted = request && !request->candidate.empty() && !exclude_candidate;
  return votes_are_counted(s) && !one_is_wanted ? cluster(s).sync.quorum + 1 : 1;
}

}  // namespace

// A full disk, say, follows from node to node. Whoever is brought up again where it was begins no timeline.
int changes_too_many(const Situation& s) {
  const int most = s.seen.dynamic().failover_backoff_after;
  if (most == 0 || !cluster(s).history) return 0;
  const auto& lines = cluster(s).history->lines;
  const auto is_recent = [&](const model::HistoryLine& line) {
    const auto at = model::parse_timestamp(line.timestamp);
    return at && *at > s.seen.wall_now - s.seen.dynamic().failover_window;
  };
  return std::max(0, static_cast<int>(std::count_if(lines.begin(), lines.end(), is_recent)) - most + 1);
}

namespace {

// It says how the member stood before the operator asked, who may have mended it in between; or before the position was published that it is
// held against. After a switchover whole WAL files lie between the two.
bool is_overtaken(const Situation& s, const PeerStatus& answer) {
  constexpr Milliseconds kJustNow{100};
  if (answer.asked_at < as_leader(s).request_seen_at) return true;
  return answer.asked_at < s.memory.rhythm.status_written_at && s.seen.now > answer.asked_at + kJustNow;
}

}  // namespace

Successors successors(const Situation& s, bool exclude_candidate) {
  const Names asked = candidates(s, exclude_candidate);
  if (asked.empty()) return {.notes = {fmt::format("{}: candidates list is empty", action_name(s))}};
  const Instant since = unlocked(s) ? since_leaderless(s) : since_lately(s);
  Successors result;
  int good = 0;
  bool must_ask_again = false;
  for (const MemberName& name : asked) {
    const PeerStatus* answer = answer_of(s, name, since);
    if (!answer) continue;
    std::string refusal = refusal_of(s, name, answer);
    if (refusal.empty()) ++good;
    else if (is_overtaken(s, *answer)) must_ask_again = true;
    else result.notes.push_back(std::move(refusal));
  }
  const int needed = needed_successors(s, exclude_candidate);
  if (good >= needed) return {.answer = Successors::Answer::kYes};
  if (poll_is_under_way(s, since)) return {.answer = Successors::Answer::kWait};
  if (must_ask_again || !without_answer(s, asked, since).empty()) return {.answer = Successors::Answer::kAsk, .ask = asked};
  if (needed > 1) result.notes.push_back(fmt::format("Quorum requirement {} can not be reached", needed - 1));
  return result;
}

bool prefers_to_give_way(const Situation& s) {
  if (!holds_lease(s) || s.memory.starts.recovering || in_standby_cluster(s) || members_are_bound_until(s)) return false;
  return s.seen.dynamic().primary_start_timeout.count() == 0 || s.memory.starts.unresponsive_again || (sync_active(s) && changes_too_many(s) == 0);
}

// ---- plans that many rows share ------------------------------------------------------------------------------------

bool asked_for_the_lock_already(const Situation& s) {
  return s.seen.now < s.memory.candidacy.asked_at + kAcquireAgainAfter &&
         s.memory.candidacy.asked_on == cluster(s).revision;
}

// The versions of /sync and /failover that the decision was based on go along: if one moved, the race is judged again.
Plan acquire(const Situation& s, std::string says) {
  model::AcquireLease guards;
  if (sync_requested(s)) guards.sync_revision = cluster(s).sync.revision;
  guards.failover_revision = cluster(s).failover_revision;
  return {.actions = {guards},
          .says = std::move(says),
          .keep_lease = true,
          .wake_at = s.seen.now + kAcquireAgainAfter,
          .memory = remembering(s, [&](model::Memory& memory) {
            memory.candidacy.asked_at = s.seen.now;
            memory.candidacy.asked_on = cluster(s).revision;
            memory.evidence.sync_revision_won_on = cluster(s).sync.revision;
          })};
}

Plan take_over_own_key(const Situation& s) {
  Plan plan = acquire(s, "taking over the leader lock of an earlier run of this agent");
  plan.actions = {model::AcquireLease{.only_if_ours = true}};
  return plan;
}

Plan give_back(const Situation& s, std::string why) {
  Plan plan{.actions = {model::ReleaseLease{.reason = why}}, .says = "released the leader lock: " + why};
  plan.memory = remembering(s, [&](model::Memory& memory) { memory.candidacy.asked_at = s.seen.now; });
  return plan;
}

Plan stand_back(const Situation& s, std::string says, std::string note) {
  Plan plan{.says = std::move(says), .wake_at = s.seen.now + kAskAgainAfter};
  const bool answers_are_old = s.seen.peers_complete && s.seen.now >= s.seen.peers_asked_at + kAskAgainAfter;
  if (unlocked(s) && answers_are_old) plan.needs.poll_peers = contest(s).asked;
  if (!note.empty()) plan.notes.push_back(std::move(note));
  return plan;
}

}  // namespace matriarch::rules
