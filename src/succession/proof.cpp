#include "succession/proof.hpp"

#include <algorithm>

namespace matriarch::succession {

bool is_ahead(const Candidate& other, const Candidate& candidate, const Electorate& all) {
  const Order order = compare(other.at, candidate.at, all.cluster.history);
  return order == Order::kAhead ||
         (order == Order::kForked && is_on_later_timeline(candidate.at, other.at) && !all.led_last(candidate.name));
}

bool none_has_more(const Candidate& candidate, const Electorate& all) {
  if (all.led_last(candidate.name)) return true;
  // No position proves anything for who was replaced as the primary. Where no member may lack a commit, none is needed.
  if (!all.is_in_set(candidate.name) || (candidate.may_have_own_wal && all.cluster.sync.quorum > 0)) return false;
  // Also one that may not be promoted. On a later timeline commits may have been confirmed, however short it is.
  const auto votes = [&](const Candidate& other) {
    return all.is_in_set(other.name) && other.is_standby && other.at.lsn.known() &&
           other.has != Completeness::kRolledBack && !is_ahead(other, candidate, all) &&
           !is_on_later_timeline(other.at, candidate.at);
  };
  return could_elect(1 + std::ranges::count_if(all.answered, votes), all.cluster.sync);
}

bool has_received_all(const model::MemberName& standby, const model::PostgresNode& server) {
  return std::ranges::any_of(server.wal_senders, [&](const model::WalSender& sender) {
    return sender.application_name == standby && sender.flush >= server.lsn;
  });
}

}  // namespace matriarch::succession
