#include "checks/takeover_time.hpp"

#include <fmt/format.h>

#include "checks/words.hpp"
#include "model/lease_times.hpp"
#include "succession/fence.hpp"
#include "succession/patience.hpp"

namespace matriarch::checks {

model::Milliseconds present_patience(const Facts& facts, const model::DynamicSettings& dynamic) {
  std::optional<std::int64_t> fewest;
  for (const MemberFacts& member : facts.members) {
    if (member.live.there && facts.cluster.sync.is_voter(member.stored.name))
      fewest = std::min(fewest.value_or(member.live.false_alarms), member.live.false_alarms);
  }
  return succession::patience(dynamic, fewest.value_or(0));
}

namespace {

// Empty if a failover would not wait for the lease.
std::string why_lease_is_awaited(const Facts& facts, const model::DynamicSettings& dynamic) {
  if (std::string why = succession::why_no_offer(facts.cluster, dynamic); !why.empty()) return why;
  if (dynamic.takeover_after >= dynamic.timing.ttl) return "takeover_after is not shorter than ttl";
  if (succession::changes_too_many(facts.cluster, dynamic, facts.at) > 0)
    return "the primary has failed too often recently";
  if (present_patience(facts, dynamic) >= dynamic.timing.ttl) return "there were too many recent false alarms";
  return facts.cluster.sync.offer == 0 ? "no synchronous standby is available for a fast failover" : "";
}

}  // namespace

model::Milliseconds detection_time(const Facts& facts, const model::DynamicSettings& dynamic) {
  return why_lease_is_awaited(facts, dynamic).empty() ? present_patience(facts, dynamic) : dynamic.timing.ttl;
}

std::string takeover_time(const Facts& facts, const model::DynamicSettings& dynamic) {
  if (!dynamic.takeover || !dynamic.synchronous() || dynamic.pause) return {};
  if (const std::string why = why_lease_is_awaited(facts, dynamic); !why.empty())
    return fmt::format("only after the lease expires (ttl {}), because {}", seconds_text(dynamic.timing.ttl), why);
  const model::Milliseconds patience = present_patience(facts, dynamic);
  return fmt::format("after {} without a reply{}", seconds_text(patience),
                     patience == dynamic.takeover_after ? ""
                                                        : fmt::format(" (raised from {} by a recent false alarm)",
                                                                      seconds_text(dynamic.takeover_after)));
}

std::string silence_borne(const model::DynamicSettings& dynamic) {
  using Tenths = std::chrono::duration<std::int64_t, std::deci>;
  const auto text = [](model::Milliseconds time) {
    return seconds_text(std::chrono::floor<Tenths>(std::max(time, {})));
  };
  return fmt::format("outages of {} (the primary's host) and {} (the network or the store)",
                     text(succession::silence_of_host_borne(dynamic)),
                     text(model::silence_of_store_borne(dynamic.timing)));
}

}  // namespace matriarch::checks
