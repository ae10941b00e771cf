// Whether the cluster could bear the loss of a host: for `wait --for protected` and `drain`. Each returns a sentence,
// and nothing if all is well. Warnings that have no bearing on that do not count.
#pragma once

#include <string>

#include "checks/judgement.hpp"

namespace matriarch::checks {

// Whole means: somebody leads, and every member but `apart_from` is there, follows and is not far behind.
std::string why_not_whole(const Facts& facts, const Judgement& judgement, const std::string& apart_from = {});
// Protected means: whole, and the primary would be replaced as the configuration promises.
std::string why_unprotected(const Facts& facts, const Judgement& judgement);
// It must stay if nobody could lead in its place, or if a consumer would lose its logical slot by the change.
std::string why_primary_must_stay(const Judgement& judgement);
// A member or witness is indispensable if writes would stop without it, however long one waits for the others.
std::string why_indispensable(const Facts& facts, const std::string& name);

// What a member knows against the next start of its server or agent, as a sentence with its name. Empty: nothing.
std::string why_would_not_start(const std::string& name, const Answered& live);

// Why none of the standbys among `members` could serve in the leader's place. Empty: one could, or there is none.
std::string why_no_standby_is_fit(const std::vector<MemberFacts>& members, const MemberFacts& leader);

}  // namespace matriarch::checks
