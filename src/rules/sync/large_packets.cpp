#include "rules/sync/large_packets.hpp"

#include <algorithm>

#include "model/senders.hpp"
#include "rules/engine/facts.hpp"
#include "rules/engine/peers.hpp"

namespace matriarch::rules {
namespace {

const model::WalSender* sender_to(const Situation& s, const model::MemberName& name) {
  return model::senders_named(name, s.seen.postgres, cluster(s), s.seen.dynamic()).own;
}

Names receivers_of_probes(const Situation& s) {
  Names names;
  for (const auto& [name, member] : cluster(s).members) {
    if (name != me(s) && !member.api_url.empty() && sender_to(s, name) != nullptr) names.insert(name);
  }
  return names;
}

// Of the present hang.
const model::FullSizeProbe* probe_of(const Situation& s, const model::MemberName& name) {
  const auto found = s.seen.full_size_probes.find(name);
  const bool counts =
      found != s.seen.full_size_probes.end() && found->second.sent_at >= s.seen.postgres.commits_hang_since;
  return counts ? &found->second : nullptr;
}

bool is_lost_at_least(const Situation& s, int times) {
  const Names names = receivers_of_probes(s);
  return s.seen.postgres.commits_hang_since != model::Instant{} && names.size() > 1 &&
         std::ranges::all_of(names, [&](const model::MemberName& name) {
           if (sender_to(s, name)->flush >= s.seen.postgres.lsn) return false;
           const auto* probe = probe_of(s, name);
           return probe == nullptr ? times == 0 : probe->lost >= std::max(times, 1);
         });
}

Plan send_probes(const Situation& s) {
  return {.needs = {.full_size_probes = receivers_of_probes(s)}};
}

}  // namespace

bool large_packets_may_be_lost(const Situation& s) {
  constexpr model::Milliseconds kLongestDoubt{6'000};
  return holds_lease(s) && s.seen.postgres.is_primary && is_lost_at_least(s, 0) &&
         s.seen.now < s.seen.postgres.commits_hang_since + kLongestDoubt;
}

bool large_packets_are_lost(const Situation& s) {
  return is_lost_at_least(s, 2);
}

Rule large_packets_duty() {
  return {"probe-large-packets", large_packets_may_be_lost, send_probes,
          "Commits wait, and no standby is known to get large packets from here: send each one."};
}

}  // namespace matriarch::rules
