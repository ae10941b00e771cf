#include "rest/followers.hpp"

#include <fmt/format.h>

#include "model/routers.hpp"

namespace matriarch::rest {

void Followers::follow_list(const model::DynamicSettings& dynamic, model::Instant now) {
  auto before = std::exchange(silent_since_, {});
  for (const model::Router& router : model::routers_in(dynamic.document))
    silent_since_[router.name] = before.try_emplace(router.name, now).first->second;
}

void Followers::heard(std::string_view router, const model::DynamicSettings& dynamic, model::Instant now) {
  follow_list(dynamic, now);
  if (const auto listed = silent_since_.find(router); listed != silent_since_.end()) listed->second = now;
}

boost::json::array Followers::probe(const model::DynamicSettings& dynamic, model::Instant now) {
  constexpr std::chrono::seconds kLongestSilence{15};
  follow_list(dynamic, now);
  boost::json::array findings;
  for (const auto& [router, since] : silent_since_) {
    if (now < since + kLongestSilence) continue;
    findings.push_back(boost::json::object{
        {"says", fmt::format("does not hear from the follower of {}, which may miss the next primary", router)}});
  }
  return findings;
}

}  // namespace matriarch::rest
