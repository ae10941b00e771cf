// The screen of `status`, for people and for machines.
#pragma once

#include <boost/json.hpp>
#include <string>
#include <vector>

#include "checks/judgement.hpp"
#include "client/facts.hpp"
#include "model/duration_text.hpp"

namespace matriarch::ctl {

using checks::Candidate;
using checks::Facts;
using checks::Judgement;
using checks::MemberFacts;
using model::duration_text;

struct RecentEvent {
  std::string at, member, kind, text;
};

// Its first part: the verdict, its causes, the next steps, and what is not known. `tells_of_service`: before the causes, whether writes
// work and whether the primary has just changed.
std::string verdict_text(const Facts& facts, const Judgement& judgement, bool tells_of_service = false);
void add_verdict(const Judgement& judgement, boost::json::object& document);
boost::json::array promises_json(const Judgement& judgement);

std::string status_text(const Facts& facts, const Judgement& judgement, const std::vector<RecentEvent>& events);

// Schema "matriarch.status/1": every field always present, null when unknown, units in the names.
boost::json::object status_json(const Facts& facts, const Judgement& judgement);

}  // namespace matriarch::ctl
