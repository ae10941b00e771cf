// When too few servers are complete, as after a power failure, any one of them may be an older copy. Then every member
// is waited for, and the one with the most WAL becomes the leader (docs/reference/invariants.md S31).
#pragma once

#include "succession/electorate.hpp"

namespace matriarch::succession {

// The members that are still waited for.
std::set<model::MemberName> awaited_members(const Candidate& candidate, const Electorate& all);

// `one` has all that `other` has, and more of the cluster's WAL.
bool is_further(const Candidate& one, const Candidate& other, const Electorate& all);

// For a candidate outside the synchronous set: it has all the WAL that the set's own choice would have.
bool may_lead_as_furthest(const Candidate& candidate, const Electorate& all);

// A member whose WAL shows that the last leader on record must not be the leader again: that leader's data is an older
// copy, or the store has forgotten a failover. Null if there is no such member. No timeout waives these.
const Candidate* witness_of_older_copy(const Candidate& candidate, const Electorate& all);
const Candidate* witness_of_forgotten_failover(const Candidate& candidate, const Electorate& all);

}  // namespace matriarch::succession
