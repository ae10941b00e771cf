#include "rest/handover.hpp"

#include <algorithm>
#include <fmt/format.h>

namespace matriarch::rest {
namespace {

using std::unexpected;

// With quorum commit any member may have every commit; with synchronous_mode only those in /sync are sure to.
bool only_sync_standbys(const model::DynamicSettings& dynamic) {
  return dynamic.synchronous() && dynamic.synchronous_mode == model::SynchronousMode::kOn;
}

std::string_view title(const HandoverOrder& order) { return order.is_switchover ? "Switchover" : "Failover"; }

std::optional<Answer> refuse_by_store(const HandoverOrder& order, const model::Cluster& cluster, const model::DynamicSettings& dynamic) {
  if (order.is_switchover && !cluster.is_led_by(order.leader)) return text(412, "leader name does not match");
  if (!order.site.empty() && cluster.leader_member() && cluster.leader_member()->site().empty()) {  // it may hand over to anybody
    return text(412, "switchover is not possible: the leader has no site set");
  }
  if (order.candidate.empty()) return std::nullopt;
  if (order.is_switchover && !order.make_synchronous && only_sync_standbys(dynamic) && !cluster.sync.is_voter(order.candidate)) {
    return text(412, "candidate name does not match with sync_standby");
  }
  if (!cluster.find(order.candidate)) return text(412, "candidate does not exists");
  return std::nullopt;
}

// A failover cannot wait for the copy; a switchover can.
std::optional<Answer> refuse_without_slots(const HandoverOrder& order, const model::Cluster& cluster, const std::vector<ports::PeerAddress>& members) {
  std::optional<Answer> refusal;
  if (!order.is_switchover) return refusal;
  for (const auto& [name, api_url] : members) {
    const model::Member& member = *cluster.find(name);
    if (member.tags.nofailover()) continue;
    const std::string missing = member.notes.lacks_slots;
    if (missing.empty()) return std::nullopt;
    refusal = text(412, fmt::format("switchover is not possible: {} has no copy of the logical slots [{}] yet, so their consumers would miss changes. `status` shows what the copy is waiting for; a failover does not wait for it", name, missing));
  }
  return refusal;
}

std::vector<ports::PeerAddress> members_that_fit(const HandoverOrder& order, const model::Cluster& cluster, const model::DynamicSettings& dynamic) {
  std::vector<ports::PeerAddress> members;
  for (const auto& [name, member] : cluster.members) {
    const bool is_open_to_it = order.site.empty() ? !only_sync_standbys(dynamic) || cluster.sync.is_voter(name) : member.site() == order.site;
    const bool fits = order.candidate.empty() ? !cluster.is_led_by(name) && is_open_to_it : name == order.candidate;
    if (fits && !member.api_url.empty()) members.push_back({name, member.api_url});
  }
  return members;
}

// Clients look for the first two words.
Answer failed(const HandoverOrder& order, const std::vector<model::RecordedEvent>& events) {
  const auto refusal = std::find_if(events.rbegin(), events.rend(), [](const auto& event) { return event.kind == "request_refused"; });
  if (refusal == events.rend()) return text(503, fmt::format("{} failed", title(order)));
  const auto reasons = boost::json::value_to<std::vector<std::string>>(refusal->details.at("reasons"));
  return text(503, fmt::format("{} failed: {}", title(order), fmt::join(reasons, "; ")));
}

}  // namespace

std::expected<std::vector<ports::PeerAddress>, Answer> candidates_to_ask(const HandoverOrder& order, const model::Cluster& cluster,
                                                                        const model::DynamicSettings& dynamic) {
  if (auto refused = refuse_by_store(order, cluster, dynamic)) return unexpected(*refused);
  const auto members = members_that_fit(order, cluster, dynamic);
  if (auto refused = refuse_without_slots(order, cluster, members)) return unexpected(*refused);
  if (!members.empty() || !order.candidate.empty()) return members;
  if (!order.site.empty()) return unexpected(text(412, "switchover is not possible: can not find members in site " + order.site));
  return unexpected(text(412, fmt::format("{} is not possible: {}", order.action(),
                                          only_sync_standbys(dynamic) ? "can not find sync_standby"
                                                                      : "cluster does not have members except leader")));
}

bool awaits_slots(const HandoverOrder& order, const model::Cluster& cluster, const model::DynamicSettings& dynamic) {
  return !refuse_by_store(order, cluster, dynamic) && refuse_without_slots(order, cluster, members_that_fit(order, cluster, dynamic));
}

std::vector<ports::PeerAddress> lost_members_to_ask(const HandoverOrder& order, const model::Cluster& cluster) {
  std::vector<ports::PeerAddress> lost;
  if (cluster.leader || order.risks_two_primaries) return lost;
  for (const auto& [name, entry] : cluster.roster.entries) {
    if (!cluster.find(name) && !entry.is_removed() && !entry.api_url.empty()) lost.push_back({name, entry.api_url});
  }
  return lost;
}

std::optional<Answer> refuse_second_primary(const std::map<model::MemberName, model::PeerStatus>& of_the_lost) {
  for (const auto& [name, answer] : of_the_lost) {
    if (answer.reachable && answer.in_recovery == false)
      return text(412, fmt::format("failover is not possible: {} is running as a primary. Stop it first, or override this check with \"risk_two_primaries\": true", name));
  }
  return std::nullopt;
}

std::optional<Answer> refuse_without_candidate(const HandoverOrder& order, const std::map<model::MemberName, model::PeerStatus>& answers) {
  const bool somebody = std::any_of(answers.begin(), answers.end(), [](const auto& answer) {
    return answer.second.reachable && !answer.second.tags.nofailover() && !answer.second.watchdog_failed;
  });
  if (somebody) return std::nullopt;
  return text(412, fmt::format("{} is not possible: no good candidates have been found", order.action()));
}

model::Milliseconds patience(const model::DynamicSettings& dynamic) {
  return 2 * std::max(model::Milliseconds{10'000}, dynamic.timing.loop_wait);
}

std::optional<Answer> outcome(const HandoverOrder& order, const model::Cluster& before, const model::Cluster& now,
                              const std::vector<model::RecordedEvent>& events) {
  const auto leader_of = [](const model::Cluster& cluster) { return cluster.leader ? cluster.leader->name : model::MemberName{}; };
  const auto leader = leader_of(now);
  const bool changed = !leader.empty() && leader != leader_of(before);
  if (!changed) {
    if (now.failover || leader.empty()) return std::nullopt;
    return failed(order, events);
  }
  if (const auto* member = before.find(leader); !order.site.empty() && member && member->site() != order.site) {
    return text(200, fmt::format("Switched over to \"{}\" instead of site \"{}\"", leader, order.site));
  }
  if (order.candidate.empty() || order.candidate == leader) {
    return text(200, fmt::format("Successfully {} over to \"{}\"", order.is_switchover ? "switched" : "failed", leader));
  }
  return text(200, fmt::format("{} over to \"{}\" instead of \"{}\"", order.is_switchover ? "Switched" : "Failed", leader, order.candidate));
}

Answer outcome_unknown(const HandoverOrder& order, model::Milliseconds waited) {
  return text(503, fmt::format("{} status unknown after {} seconds; operation may still be in progress", title(order),
                               std::chrono::duration_cast<std::chrono::seconds>(waited).count()));
}

}  // namespace matriarch::rest
