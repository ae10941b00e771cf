#include "rules/sync/record.hpp"

#include "rules/election/contest.hpp"
#include "rules/engine/facts.hpp"
#include "rules/sync/sync_names.hpp"
#include "rules/sync/unconfirmed.hpp"

namespace matriarch::rules {
namespace {

using model::MemberName;
using model::SyncKey;

std::set<MemberName> others_of(const SyncKey& sync, const MemberName& self) {
  std::set<MemberName> others = sync.voters;
  if (sync.active()) others.insert(sync.leader);
  std::erase_if(others, [&](const MemberName& name) { return SyncKey{.voters = {name}}.is_voter(self); });
  return others;
}

// Leaves out the synchronous standbys that lack some of this node's WAL. A commit that waited for two standbys may have
// reached only this one, and becomes visible here with the promotion. A later failover to the other standby would lose
// it.
std::set<MemberName> without_those_behind(const Situation& s, std::set<MemberName> voters) {
  if (cluster(s).sync.leader == me(s) || votes_are_counted(s)) return voters;
  std::erase_if(voters, [&](const MemberName& name) {
    const model::PeerStatus* answer = answer_of(s, name, since_lately(s));
    return name != cluster(s).sync.leader &&
           (!answer || !answer->reachable || !succession::has_all(succession::position_of(*answer), contest(s).me.at));
  });
  return voters;
}

// A fence can be lifted once the member is a standby on this primary's timeline, which only a restarted server can be.
// If no fast failover will happen any more, or the member will not return, the expiry of its lease has to suffice.
bool needs_no_fence(const Situation& s, const MemberName& name) {
  const model::Member* member = cluster(s).find(name);
  if (member != nullptr && succession::is_standby_on(*member, s.seen.postgres.timeline)) return true;
  const bool lease_is_over = as_leader(s).serving_term == s.seen.lease.term &&
                             s.seen.now >= s.memory.primary.leads_since + 2 * ttl(s) &&
                             (member == nullptr || member->role != "primary");
  return lease_is_over &&
         (cluster(s).roster.has_removed(name) || !succession::why_no_offer(cluster(s), s.seen.dynamic()).empty());
}

}  // namespace

// If votes are counted, leader and standbys together remain the same set, and this node becomes its leader. Otherwise
// the record names no standby, since only this node is sure to have the commits acknowledged from now on. In strict
// mode commits wait for standbys, so those that are not behind stay in the record.
SyncPlan sync_plan(const Situation& s) {
  const std::set<MemberName> others = others_of(cluster(s).sync, me(s));
  if (votes_are_counted(s) && !voters_lack_own_wal(s)) return {.voters = others, .quorum = cluster(s).sync.quorum};
  if (min_sync(s) == 0) return {};
  return {.voters = without_those_behind(s, others)};
}

model::WriteSync own_record(const Situation& s, const std::set<MemberName>& voters, int quorum) {
  const SyncKey& now = cluster(s).sync;
  model::WriteSync record{
      .leader = me(s), .voters = voters, .quorum = quorum, .expected = now.revision, .fenced = now.fenced};
  record.fenced.erase(me(s));
  if (holds_lease(s)) record.fenced.erase(now.leader);  // an unused seal: that leader's lease has expired
  if (!s.seen.postgres.is_primary) return record;
  std::erase_if(record.fenced, [&](const MemberName& name) { return needs_no_fence(s, name); });
  if (!voters.empty() && succession::why_no_offer(cluster(s), s.seen.dynamic()).empty())
    record.offer = s.seen.lease.session.value;
  return record;
}

model::WriteSync record_with_fence(const Situation& s, const MemberName& member, bool is_fenced) {
  const SyncKey& now = cluster(s).sync;
  model::WriteSync record{now.leader, now.voters, now.quorum, now.revision, now.offer, now.fenced};
  record.fenced.erase(member);
  if (is_fenced) record.fenced.insert(member);
  return record;
}

}  // namespace matriarch::rules
