#include "rules/sync/large_packets.hpp"

#include <algorithm>

#include "model/member_view.hpp"
#include "model/senders.hpp"
#include "rules/engine/facts.hpp"
#include "rules/engine/peers.hpp"

namespace matriarch::rules {
namespace {

using model::Milliseconds;

constexpr Milliseconds kBetweenProbes{10'000}, kBetweenLostProbes{3'000}, kLongestDoubt{6'000};
constexpr int kLossesThatCount = model::FullSizeProbe::kLossesThatCount;

const model::WalSender* sender_to(const Situation& s, const model::MemberName& name) {
  return model::senders_named(name, s.seen.postgres, cluster(s), s.seen.dynamic()).own;
}

Names receivers_of_probes(const Situation& s) {
  Names names;
  if (!holds_lease(s) || !s.seen.postgres.is_primary) return names;
  for (const auto& [name, member] : cluster(s).members) {
    if (name != me(s) && !member.api_url.empty()) names.insert(name);
  }
  return names;
}

model::FullSizeProbe last_probe(const Situation& s, const model::MemberName& name) {
  const auto found = s.seen.full_size_probes.find(name);
  return found == s.seen.full_size_probes.end() ? model::FullSizeProbe() : found->second;
}

// With one standby the fault could be at either end, and an asynchronous one would lack the last commits.
bool holds_of_all(const Situation& s, const auto& holds) {
  Names names = receivers_of_probes(s);
  std::erase_if(names, [&](const model::MemberName& name) { return sender_to(s, name) == nullptr; });
  return sync_active(s) && names.size() > 1 && std::ranges::all_of(names, holds);
}

// The probes go to the member's API, which may be on a separate network. If the applications' rows do not reach this
// server, no WAL is written that could confirm the loss.
bool wal_fares_no_better(const Situation& s, const model::MemberName& name) {
  const auto& node = s.seen.postgres;
  if (sender_to(s, name)->flush < node.lsn) return node.commits_hang_since != model::Instant{};
  const model::Member& member = cluster(s).members.at(name);
  const auto server = model::address_of_conn_url(member.conn_url), api = model::address_of_conn_url(member.api_url);
  return server && api && server->host == api->host && node.observed_at >= node.wal_came_at + kBetweenProbes;
}

Names receivers_due(const Situation& s) {
  Names names = receivers_of_probes(s);
  std::erase_if(names, [&](const model::MemberName& name) {
    const model::FullSizeProbe last = last_probe(s, name);
    if (last.sent_at < s.seen.postgres.commits_hang_since) return false;
    if (last.lost > 0) return last.lost >= kLossesThatCount && s.seen.now < last.sent_at + kBetweenLostProbes;
    const model::Moment& leads_since = s.memory.primary.leads_since;
    return !leads_since || s.seen.now < latest(last.sent_at, leads_since) + kBetweenProbes;
  });
  return names;
}
bool probes_are_due(const Situation& s) {
  return !receivers_due(s).empty();
}
Plan send_probes(const Situation& s) {
  return {.needs = {.full_size_probes = receivers_due(s)}};
}

}  // namespace

bool large_packets_may_be_lost(const Situation& s) {
  const model::Instant hang = s.seen.postgres.commits_hang_since;
  return hang != model::Instant{} && s.seen.now < hang + kLongestDoubt &&
         holds_of_all(
             s,
             [&](const model::MemberName& name) {
               const model::FullSizeProbe last = last_probe(s, name);
               return sender_to(s, name)->flush < s.seen.postgres.lsn && (last.sent_at < hang || last.lost > 0);
             });
}

bool large_packets_are_lost(const Situation& s) {
  return holds_of_all(s, [&](const model::MemberName& name) {
    const model::FullSizeProbe last = last_probe(s, name);
    return last.lost >= kLossesThatCount && s.seen.now < last.sent_at + kLongestDoubt && wal_fares_no_better(s, name);
  });
}

Rule large_packets_duty() {
  return {"probe-large-packets", probes_are_due, send_probes,
          "Send each standby a full-size packet: every 10 s, and at once when commits hang or such a packet was lost."};
}

}  // namespace matriarch::rules
