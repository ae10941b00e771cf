#include "succession/obstacles.hpp"

#include "model/fitness.hpp"
#include "succession/proof.hpp"
#include "succession/without_votes.hpp"

namespace matriarch::succession {
namespace {

Obstacle when(bool holds, std::string_view says) {
  return holds ? Obstacle(says) : std::nullopt;
}

// A primary in failsafe mode would not know of this member (docs/reference/invariants.md S14).
bool is_outside_failsafe(const Candidate& member, const Electorate& all) {
  const auto& listed = all.cluster.failsafe;
  return all.settings.failsafe_mode && listed && !listed->empty() && !listed->contains(member.name);
}

// The synchronous set has every acknowledged commit, however far the leader's own position ran ahead.
bool lags(const Candidate& candidate, const Electorate& all) {
  const auto allowed = static_cast<std::uint64_t>(std::max<std::int64_t>(all.settings.maximum_lag_on_failover, 0));
  return !all.is_in_set(candidate.name) && model::bytes_behind(candidate.at.lsn, all.cluster.status.optime) > allowed;
}

// A member of the synchronous set has the acknowledged commits, whatever else it has.
bool has_diverged(const Candidate& member, const Electorate& all) {
  return member.has_strayed && !all.is_in_set(member.name);
}

bool lacks_tablespace(const Candidate& member) {
  return has_trouble(member.handicaps, model::TroubleKind::kTablespaceMissing);
}

// The first member that could win, and for which `is_better` holds.
const Candidate* rival(const Electorate& all, const auto& is_better) {
  return all.first([&](const Candidate& other) {
    const bool is_cut_off = other.saw_store_at && all.now - *other.saw_store_at > all.ttl;
    if (is_cut_off && !all.is_synchronous() && all.has_waived(kWithoutStore)) return false;
    return may_be_promoted(other) && !is_outside_failsafe(other, all) && !all.is_outside_set(other.name) &&
           !has_diverged(other, all) && !lacks_tablespace(other) && is_better(other);
  });
}

const Candidate* equal_rival(const Candidate& candidate, const Electorate& all, const auto& is_better) {
  return rival(all, [&](const Candidate& other) {
    return other.name != all.former_leader && compare(other.at, candidate.at, all.cluster.history) == Order::kEqual &&
           is_better(other);
  });
}

bool has_votes(const Candidate& candidate, const Electorate& all) {
  return all.is_in_set(candidate.name) ? none_has_more(candidate, all, Completeness::kUnproven)
                                       : may_lead_as_furthest(candidate, all);
}

// After a while the votes alone decide, because a better candidate may be unable to become the leader, such as a former
// primary with WAL of its own.
bool votes_decide(const Candidate& candidate, const Electorate& all) {
  return all.counts_votes() && all.has_waived(kBetterCandidate) && has_votes(candidate, all);
}

// WAL that only the former leader has was never acknowledged.
Obstacle peer_ahead(const Candidate& candidate, const Electorate& all) {
  const auto* ahead =
      rival(all, [&](const Candidate& other) { return !all.led_last(other.name) && is_ahead(other, candidate, all); });
  if (ahead == nullptr || votes_decide(candidate, all)) return {};
  return fmt::format("Wal position of {} is ahead of my wal position", ahead->name);
}

bool is_in_preferred_site(const Candidate& candidate, const Electorate& all) {
  const auto& request = all.cluster.failover;
  const bool is_asked_for = all.purpose == Purpose::kRequested && request && !request->site.empty();
  const std::string& site = is_asked_for ? request->site : all.cluster.status.current_site;
  return !site.empty() && candidate.site == site && !all.has_waived(kSameSite);
}

Obstacle peer_preferred(const Candidate& candidate, const Electorate& all) {
  const auto rank = [&](const Candidate& one) {
    return std::pair(is_in_preferred_site(one, all), one.tags.failover_priority());
  };
  const auto* higher = equal_rival(candidate, all, [&](const auto& other) { return rank(other) > rank(candidate); });
  if (higher == nullptr || votes_decide(candidate, all)) return {};
  const auto [is_there, own] = rank(candidate);
  if (is_there != rank(*higher).first)
    return fmt::format("{} has the same WAL position, and its site {} is preferred", higher->name, higher->site);
  return fmt::format("{} has equally tolerable WAL position and priority {}, while this node has priority {}",
                     higher->name, higher->tags.failover_priority(), own);
}

// This obstacle holds only briefly: the other member's key says that it waits for no slots, not that it has them.
Obstacle peer_has_slots(const Candidate& candidate, const Electorate& all) {
  const auto* better = equal_rival(candidate, all, [](const auto& other) { return !other.lacks_slots; });
  if (better == nullptr || !candidate.lacks_slots || all.waited >= kWithSlots.after()) return {};
  return fmt::format("{} has the same WAL position, and has the permanent logical slots that this node lacks",
                     better->name);
}

Obstacle members_silent(const Candidate& candidate, const Electorate& all) {
  const auto awaited = awaited_members(candidate, all);
  if (awaited.empty()) return {};
  return fmt::format("waiting up to {} s for these members to report their WAL positions: {}",
                     kEveryMember.milliseconds / 1000, fmt::join(awaited, ", "));
}

Obstacle not_furthest(const Candidate& candidate, const Electorate& all) {
  if (is_proven(candidate, all) || all.waited_running >= kFurthest.after(all.ttl)) return {};
  const auto* further = all.first([&](const Candidate& other) {
    const bool stands = all.is_in_set(other.name) ||
                        (other.would_lead_as_furthest && all.purpose == Purpose::kAutomatic && !lags(other, all));
    return stands && !has_diverged(other, all) && may_be_promoted(other) && !is_outside_failsafe(other, all) &&
           is_further(other, candidate, all);
  });
  if (further == nullptr) return {};
  return fmt::format("{} has more WAL, and too few servers are complete to prove that this WAL was never acknowledged",
                     further->name);
}

}  // namespace

Obstacle obstacle(Reason reason, const Candidate& candidate, const Electorate& all) {
  const bool is_forced = all.purpose == Purpose::kForced;
  const bool checks_timeline = all.settings.check_timeline && !is_forced && !all.settings.standby_cluster;
  switch (reason) {
    case Reason::kNotAllowed:
      return when(candidate.tags.nofailover(), "this node is not allowed to promote");
    case Reason::kNoWatchdog:
      return when(candidate.lacks_watchdog, "Watchdog device is not usable");
    case Reason::kOutsideFailsafe:
      return when(is_outside_failsafe(candidate, all) && !(is_forced && all.settings.pause),
                  "this node is not in the failsafe topology");
    case Reason::kOutsideSyncSet:
      return when(all.is_outside_set(candidate.name) && !all.counts_votes() && !is_forced &&
                      !may_lead_as_furthest(candidate, all),
                  "this node was not a synchronous standby and may lack acknowledged commits");
    case Reason::kWentBack:
      return when(all.is_in_set(candidate.name) && candidate.has == Completeness::kRolledBack && !is_forced,
                  "this node's data is older than commits that it has already acknowledged");
    case Reason::kDiverged:
      return when(has_diverged(candidate, all) && !is_forced,
                  "this node's timeline has diverged, and it lacks all later commits");
    case Reason::kLacksTablespace:
      return when(lacks_tablespace(candidate) && !is_forced,
                  "a tablespace on this node is missing, or lacks acknowledged commits");
    case Reason::kLagging:  // after a request the published position may be the old leader's last checkpoint
      return when(all.purpose == Purpose::kAutomatic && lags(candidate, all),
                  "My wal position exceeds maximum replication lag");
    case Reason::kTimelineUnknown:
      return when(checks_timeline && !candidate.timeline_of_data.known(), "Can not figure out my timeline");
    case Reason::kTimelineBehind:
      if (!checks_timeline || candidate.timeline_of_data >= all.cluster.timeline()) return {};
      return fmt::format("My timeline {} is behind last known cluster timeline {}", candidate.timeline_of_data,
                         all.cluster.timeline());
    case Reason::kPeerAhead:
      return peer_ahead(candidate, all);
    case Reason::kPeerPreferred:
      return peer_preferred(candidate, all);
    case Reason::kPeerHasSlots:
      return peer_has_slots(candidate, all);
    case Reason::kVotesMissing:
      return when(all.counts_votes() && !has_votes(candidate, all), "not enough votes from the synchronous standbys");
    case Reason::kMembersSilent:
      return members_silent(candidate, all);
    case Reason::kNotFurthest:
      return not_furthest(candidate, all);
  }
  return {};
}

bool may_be_promoted(const Candidate& member) {
  return !member.tags.nofailover() && !member.lacks_watchdog;
}

Obstacle refusal(const Candidate& member, const Electorate& all) {
  const auto has = [&](Reason reason) { return obstacle(reason, member, all).has_value(); };
  const auto it = [&](std::string_view is) { return fmt::format("Member {} {}", member.name, is); };
  if (has(Reason::kNotAllowed)) return it("is not allowed to promote");
  if (has(Reason::kNoWatchdog)) return it("is not watchdog capable");
  if (const auto handicaps = handicaps_of(member.handicaps, all.borne); !handicaps.empty()) {
    if (has_trouble(handicaps, model::TroubleKind::kHealthCommand)) return it("fails its health command");
    const bool is_of_disks = troubles_of(handicaps, model::Topic::kDisks) == handicaps;
    return it((is_of_disks ? "has a disk fault: " : "is unfit to serve: ") + to_text(handicaps));
  }
  if (has_diverged(member, all)) return it("has diverged because of its own writes");
  if (has(Reason::kOutsideFailsafe)) return it("is not in the failsafe topology");
  if (has(Reason::kWentBack) || has(Reason::kLagging)) return it("exceeds maximum replication lag");
  if (!has(Reason::kTimelineUnknown) && !has(Reason::kTimelineBehind)) return {};
  return fmt::format("Timeline {} of member {} is behind the cluster timeline {}", member.timeline_of_data, member.name,
                     all.cluster.timeline());
}

bool can_go_on_from(Position end, const Candidate& member, const model::Troubles& borne) {
  return member.is_standby && may_be_promoted(member) && handicaps_of(member.handicaps, borne).empty() &&
         has_all(member.at, end);
}

// A member's own WAL is a different history, unless the member is the former leader from which the holder got its WAL.
bool can_stand_in_for(const Candidate& holder, const Candidate& member, const Electorate& all) {
  const bool shows_all_it_has = holder.has == Completeness::kComplete || holder.has == Completeness::kUnproven;
  const bool has_same_history = member.at.timeline.known() && member.at.timeline == holder.at.timeline &&
                                !member.has_strayed && (!member.may_have_own_wal || member.name == all.former_leader);
  return all.led_last(holder.name) && holder.is_standby && holder.at.lsn.known() && shows_all_it_has &&
         has_same_history && !refusal(member, all) && can_go_on_from(holder.at, member, all.borne);
}

bool can_take_over(Position end, const Electorate& all) {
  const auto able = std::ranges::count_if(all.answered, [&](const Candidate& member) {
    return !refusal(member, all) &&
           (all.is_synchronous() ? all.cluster.sync.is_voter(member.name) : can_go_on_from(end, member, all.borne));
  });
  return all.is_synchronous() ? could_elect(able, all.cluster.sync) : able > 0;
}

}  // namespace matriarch::succession
