#include "succession/without_votes.hpp"

#include "model/letter_case.hpp"
#include "succession/proof.hpp"

namespace matriarch::succession {
namespace {

// A promotion by Matriarch claims its timeline first; any other promotion soon appears in the history.
model::Timeline newest_on_record(const model::Cluster& cluster) {
  return std::max({model::Timeline{1}, cluster.claimed_timeline, cluster.timeline()});
}

// If the candidate's timeline is newer than the store knows, the synchronous record may be of an earlier primary, and
// proves nothing.
bool is_newer_than_store(const Candidate& candidate, const Electorate& all) {
  return all.is_synchronous() && all.purpose != Purpose::kForced &&
         is_beyond(candidate.at, newest_on_record(all.cluster));
}

}  // namespace

// Each acknowledged commit is on two members of the set, so the set is waited for. Where the record names only the
// leader, any standby may have been the second member, so all members are waited for.
std::set<model::MemberName> awaited_members(const Candidate& candidate, const Electorate& all) {
  const bool needs_nobody = is_proven(candidate, all) && !is_newer_than_store(candidate, all);
  if (needs_nobody || all.waited_running >= kEveryMember.after()) return {};
  const model::SyncKey& record = all.cluster.sync;
  auto awaited = record.voters.empty() ? all.asked : record.voters;
  awaited.insert(record.leader);
  for (const auto& [name, entry] : all.cluster.roster.entries) {
    if (record.voters.empty()) awaited.insert(name);
  }
  std::erase_if(awaited, [&](const model::MemberName& name) {
    const auto has_told = [&](const Candidate& one) {
      return model::equal_without_case(one.name.text, name.text) && one.at.lsn.known() &&
             (&one == &candidate || !one.is_replaying);
    };
    return has_told(candidate) || all.first(has_told) || all.cluster.roster.has_removed(name);
  });
  return awaited;
}

// A later timeline is the cluster's if the last promotion claimed it, or the last leader is on it.
bool is_further(const Candidate& one, const Candidate& other, const Electorate& all) {
  if (compare(one.at, other.at, all.cluster.history) != Order::kAhead ||
      (one.may_have_own_wal && !all.led_last(one.name)))
    return false;
  if (!is_on_later_timeline(one.at, other.at)) return !model::reaches(other.at.lsn, one.at.lsn);
  return one.at.timeline == all.cluster.claimed_timeline || all.led_last(one.name);
}

bool may_lead_as_furthest(const Candidate& candidate, const Electorate& all) {
  const auto could_do_as_well = [&](const Candidate& other) {
    return all.is_in_set(other.name) && !(other.at.timeline.known() && is_further(candidate, other, all));
  };
  return all.is_outside_set(candidate.name) && candidate.at.timeline.known() && !is_proven(candidate, all) &&
         none_has_more(candidate, all, Completeness::kUnproven) && !all.first(could_do_as_well);
}

// No member can have more of a timeline than the member that wrote it.
const Candidate* witness_of_older_copy(const Candidate& candidate, const Electorate& all) {
  if (!all.led_last(candidate.name) || candidate.has == Completeness::kReplaying || is_proven(candidate, all))
    return nullptr;
  return all.first([&](const Candidate& other) {
    return is_further(other, candidate, all) &&
           ((candidate.may_have_own_wal && other.whole_records_to > candidate.at.lsn) ||
            is_on_later_timeline(other.at, candidate.at));
  });
}

// A manual promotion looks the same. Only the synchronous standbys can rule out a forgotten failover, by all being on a
// known timeline, because a failover promotes one of them.
const Candidate* witness_of_forgotten_failover(const Candidate& candidate, const Electorate& all) {
  if (!all.led_last(candidate.name) && !is_newer_than_store(candidate, all)) return nullptr;
  const model::Timeline newest = newest_on_record(all.cluster);
  const auto has_stayed = [&](const Candidate& other) {
    return all.cluster.sync.is_voter(other.name) && other.at.timeline.known() && !is_beyond(other.at, newest);
  };
  if (std::ranges::count_if(all.answered, has_stayed) == std::ssize(all.cluster.sync.voters)) return nullptr;
  return all.first([&](const Candidate& other) {
    return is_beyond(other.at, newest) && compare(other.at, candidate.at, std::nullopt) == Order::kAhead;
  });
}

}  // namespace matriarch::succession
