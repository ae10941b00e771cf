// Whether the cluster could bear the loss of a host: for `wait --for protected` and `drain`. Each returns a sentence,
// and nothing if all is well. Warnings that have no bearing on that do not count.
#pragma once

#include <string>

#include "checks/judgement.hpp"

namespace matriarch::checks {

// Somebody leads, and every member but `apart_from` is there, follows and is not far behind.
std::string why_not_whole(const Facts& facts, const Judgement& judgement, const std::string& apart_from = {});
// That, and the primary would be replaced as the configuration promises.
std::string why_unprotected(const Facts& facts, const Judgement& judgement);
// Nobody could lead in the primary's place, or a consumer would lose its logical slot by that.
std::string why_primary_must_stay(const Judgement& judgement);
// Writes would stop without that member or witness, however long one waits for the others.
std::string why_indispensable(const Facts& facts, const std::string& name);

}  // namespace matriarch::checks
