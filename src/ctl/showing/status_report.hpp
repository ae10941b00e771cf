// The screen of `status`, for people and for machines.
#pragma once

#include <boost/json.hpp>
#include <string>
#include <vector>

#include "checks/judgement.hpp"
#include "client/facts.hpp"

namespace matriarch::ctl {

using checks::Candidate;
using checks::Judgement;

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

// "12 d", "3 h 20 min", "41 s".
std::string duration_text(std::chrono::seconds duration);

}  // namespace matriarch::ctl
