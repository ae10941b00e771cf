#include "client/activity.hpp"

#include <algorithm>

#include "checks/advice.hpp"
#include "model/json_fields.hpp"

namespace matriarch::client {
namespace {

model::Result<model::Activity> activity_told_in(const CallResult& answer) {
  const boost::json::object document = object_in(answer);
  // Patroni and earlier versions answer any path with their status.
  if (document.contains("patroni")) return std::unexpected("runs an earlier version of Matriarch");
  if (answer && answer->status == 503) return std::unexpected("could not report its activity: " + answer->body);
  if (!document.contains("connections")) return std::unexpected("could not report its activity: " + describe(answer));
  return model::decode<model::Activity>(document);
}

}  // namespace

std::vector<MemberActivity> gather_activity(Client& client, const Facts& facts, Asker asker) {
  std::vector<MemberActivity> all;
  for (const MemberFacts& member : facts.members) {
    MemberActivity& one = all.emplace_back(&member);
    if (!member.live.is_matriarch) one.activity = std::unexpected("runs Patroni");
    if (!member.live.there) one.activity = std::unexpected("is unreachable: " + member.live.error);
  }
  std::ranges::stable_partition(all, [&](const MemberActivity& one) { return facts.leads(*one.member); });
  std::vector<Call> calls;
  for (const MemberActivity& one : all) {
    if (!one.activity) continue;
    calls.push_back({.api_url = one.member->stored.api_url,
                     .endpoint = "matriarch/activity",
                     .with_login = asker == Asker::kWithLogin});
  }
  const auto answers = client.call_all(std::move(calls));
  auto answer = answers.begin();
  for (MemberActivity& one : all) {
    if (one.activity) one.activity = activity_told_in(*answer++);
    if (!one.activity) continue;
    // The API may have accepted our client certificate as credentials, and returned the details.
    if (asker == Asker::kAnybody) one.activity = model::public_part_of(*one.activity);
    for (model::LockQueue& queue : one.activity->lock_queues)
      queue.next = checks::advice_from(queue.next, client.program_in_advice(), facts.cluster_name, one.member->name);
  }
  return all;
}

}  // namespace matriarch::client
