#include "client/successor.hpp"

#include <algorithm>
#include <utility>

#include "checks/failover_time.hpp"
#include "checks/words.hpp"
#include "client/facts.hpp"
#include "model/json_fields.hpp"
#include "model/switchover_choice.hpp"

namespace matriarch::client {
namespace {

using namespace std::chrono_literals;

std::string size_text(std::int64_t bytes) {
  return checks::bytes_text(static_cast<std::uint64_t>(std::max<std::int64_t>(bytes, 0)));
}

bool replays_slowly(const model::Member* member) {
  return member->notes.replay_seconds > 0;
}

// Keeps only the members with the highest rank.
void keep_best(std::vector<const model::Member*>& members, auto rank) {
  if (members.empty()) return;
  const auto best = rank(std::ranges::max(members, {}, rank));
  std::erase_if(members, [&](const model::Member* member) { return rank(member) < best; });
}

// The synchronous standbys normally hold an election. The primary names a candidate only if a site was requested, or to
// avoid a slow standby.
std::vector<const model::Member*> possible_successors(const model::Cluster& cluster, const Successor& wanted) {
  std::vector<const model::Member*> members;
  for (const auto& [name, member] : cluster.members) {
    const bool is_eligible = !member.tags.nofailover() && (wanted.site.empty() || member.site() == wanted.site);
    const bool is_meant = wanted.name.empty() ? is_eligible : name.text == wanted.name;
    if (is_meant && member.is_running() && !cluster.is_led_by(name)) members.push_back(&member);
  }
  const auto may_succeed = [&](const auto* member) {
    return model::may_succeed(*member, !cluster.sync.voters.empty());
  };
  auto elected = members;
  keep_best(elected, [&](const auto* member) { return cluster.sync.is_voter(member->name); });
  const bool primary_chooses = !wanted.site.empty() || std::ranges::any_of(elected, replays_slowly);
  keep_best(elected,
            [&](const auto* member) { return std::pair(may_succeed(member), member->tags.failover_priority()); });
  if (!primary_chooses) return elected;
  const std::string site = cluster.leader_member() != nullptr ? cluster.leader_member()->site() : "";
  keep_best(members, [&](const auto* member) {
    return std::pair(may_succeed(member),
                     model::preference_in_switchover(*member, cluster, site, replays_slowly(member)));
  });
  return wanted.site.empty() && std::ranges::all_of(members, replays_slowly) ? elected : members;
}

CallResult hurry(Client& client, const model::Member& member) {
  return client.call({.api_url = member.api_url, .method = "POST", .endpoint = "matriarch/cache/warm"});
}

// The block list of a large database is up to 15 min old. If the primary does not answer, the standby will report that.
void renew_working_set(Client& client, const model::Member& primary, model::Milliseconds limit) {
  const auto began = std::chrono::steady_clock::now();
  for (auto wait = client.waiting(limit, 50ms); wait.again();) {
    const auto told = object_if_ok(hurry(client, primary));
    if (!told || model::flag_at(*told, "done")) return;
    if (std::chrono::steady_clock::now() > began + 1s)
      wait.tell(fmt::format("listing the working set of {}", primary.name));
  }
}

// True when there is nothing more to wait for.
bool is_warmed(Client& client, const model::Member& member, system::Wait& wait) {
  const CallResult answer = hurry(client, member);
  const auto told = object_if_ok(answer);
  const auto warmth = model::decode<model::CacheWarmth>(told.value_or(boost::json::object()));
  if (!told || !warmth.error.empty()) {
    client.warn("could not warm the cache of {}: {}", member.name, told ? warmth.error : describe(answer));
    return true;
  }
  if (model::flag_at(*told, "done")) return true;
  if (warmth.cached_bytes < warmth.target_bytes / 100 * 99) {
    wait.tell(fmt::format("warming the cache of {}: {}% of {}", member.name,
                          10 * (10 * warmth.cached_bytes / warmth.target_bytes), size_text(warmth.target_bytes)));
  }
  return false;
}

}  // namespace

void warm_successor(Client& client, const model::Cluster& cluster, const Successor& wanted, model::Milliseconds limit) {
  const model::Member* primary = cluster.leader_member();
  if (limit <= 0ms || client.is_dry_run() || primary == nullptr || !primary->runs_matriarch()) return;
  // The setting is off by default. Only the members interpret its value.
  if (!cluster.config || !model::object_at(cluster.config->document, "matriarch").contains("warm_cache")) return;
  auto cold = possible_successors(cluster, wanted);
  std::erase_if(cold, [](const model::Member* member) { return !member->runs_matriarch(); });
  auto wait = client.waiting(limit, 50ms);
  if (!cold.empty()) renew_working_set(client, *primary, limit / 2);
  while (!cold.empty() && wait.again())
    std::erase_if(cold, [&](const model::Member* member) { return is_warmed(client, *member, wait); });
  for (const model::Member* member : cold)
    client.warn("the cache of {} is still not warm after {}: queries will be slower at first", member->name,
                checks::rough_time_text(limit));
}

boost::json::object tell_switchover_time(Client& client, const std::string& cluster, const Successor& wanted) {
  constexpr auto kCatchUpWithin = 10s, kInterruption = 1s;
  const Facts facts = gather(client, cluster, kProbe);
  const auto possible = possible_successors(facts.cluster, wanted);
  const MemberFacts* next = possible.empty() ? nullptr : facts.find(possible.front()->name.text);
  if (next == nullptr || !next->live.has_positions) return {};
  const model::Milliseconds replay = replay_time_of(next->live);
  const model::CacheWarmth warmth = next->live.warmth.value_or(model::CacheWarmth());
  const std::int64_t cold = std::max<std::int64_t>(warmth.target_bytes - warmth.cached_bytes, 0);
  if (replay > kCatchUpWithin) {
    client.warn("{} needs about {} to replay its WAL, so the switchover would be refused", next->name,
                checks::rough_time_text(replay));
  } else {
    client.tell("{} would become the primary in about {}, and writes would pause for about {}", next->name,
                checks::rough_time_text(replay + kInterruption), checks::rough_time_text(kInterruption));
  }
  if (cold > warmth.target_bytes / 100)
    client.tell("{} would first read {} into its cache", next->name, size_text(cold));
  return {{"successor", next->name},
          {"seconds", std::chrono::duration<double>(replay + kInterruption).count()},
          {"cold_bytes", cold}};
}

}  // namespace matriarch::client
