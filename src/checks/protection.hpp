// Whether the cluster could tolerate the loss of a host: for `wait --for protected` and `drain`. Each function returns
// a sentence, or nothing if all is well. Unrelated warnings do not count.
#pragma once

#include <string>

#include "checks/judgement.hpp"

namespace matriarch::checks {

// Whole means healthy: there is a leader, and every member but `apart_from` is reachable, replicates and is not far
// behind.
std::string why_not_whole(const Facts& facts, const Judgement& judgement, const std::string& apart_from = {});
// Protected means that the cluster is healthy, and the primary would be replaced as configured.
std::string why_unprotected(const Facts& facts, const Judgement& judgement);
// The primary must stay if no standby could replace it, or if a consumer would lose its logical slot in the change.
std::string why_primary_must_stay(const Judgement& judgement);
// A member or witness is indispensable if writes would stop without it, however long one waits for the others.
std::string why_indispensable(const Facts& facts, const std::string& name);

// What a member knows that could prevent the next start of its server or agent, as a sentence with its name. Empty if
// it knows of nothing.
std::string why_would_not_start(const std::string& name, const Answered& live);

// Why none of the standbys among `members` could serve in the leader's place. Empty if one could, or if there is none.
std::string why_no_standby_is_fit(const std::vector<MemberFacts>& members, const MemberFacts& leader);

}  // namespace matriarch::checks
