#include "succession/proof.hpp"

#include <algorithm>

namespace matriarch::succession {

bool is_ahead(const Candidate& other, const Candidate& candidate, const Electorate& all) {
  const Order order = compare(other.at, candidate.at, all.cluster.history);
  return order == Order::kAhead ||
         (order == Order::kForked && is_on_later_timeline(candidate.at, other.at) && !all.led_last(candidate.name));
}

bool none_has_more(const Candidate& candidate, const Electorate& all, Completeness at_least) {
  // The position of a primary that was replaced proves nothing, since its WAL may be its own. With a quorum of 0 no
  // member lacks a commit, and no proof is needed.
  if (candidate.may_have_own_wal && all.cluster.sync.quorum > 0 && !all.led_last(candidate.name)) return false;
  // The candidate's own unread WAL does not count against it: its promotion replays what is left.
  const Completeness own = candidate.has == Completeness::kReplaying ? Completeness::kUnproven : candidate.has;
  const auto has_vote = [&](const Candidate& one) {
    return all.is_in_set(one.name) && (one.has_cut || !all.needs_cuts()) &&
           !(all.is_takeover && all.led_last(one.name));
  };
  const bool votes_itself = has_vote(candidate) && own <= at_least;
  if (votes_itself && all.led_last(candidate.name)) return true;
  // A member votes even if it may not be promoted itself. A member on a later timeline does not: commits may have been
  // acknowledged on that timeline, however short it is.
  const auto votes = [&](const Candidate& other) {
    return has_vote(other) && other.has <= at_least && other.is_standby && other.at.lsn.known() &&
           !is_ahead(other, candidate, all) && !is_on_later_timeline(other.at, candidate.at);
  };
  return could_elect((votes_itself ? 1 : 0) + std::ranges::count_if(all.answered, votes), all.cluster.sync);
}

bool is_proven(const Candidate& candidate, const Electorate& all) {
  return !all.is_synchronous() || all.purpose == Purpose::kForced ||
         none_has_more(candidate, all, Completeness::kComplete);
}

bool has_fenced_the_leader(const Candidate& candidate, const Electorate& all) {
  return all.is_takeover && all.cluster.sync.is_sealed() && all.cluster.sync.is_voter(candidate.name) &&
         candidate.has_cut && candidate.has == Completeness::kComplete &&
         none_has_more(candidate, all, Completeness::kComplete);
}

bool has_received_all(const model::MemberName& standby, const model::PostgresNode& server) {
  return std::ranges::any_of(server.wal_senders, [&](const model::WalSender& sender) {
    return sender.application_name == standby && sender.flush >= server.lsn;
  });
}

}  // namespace matriarch::succession
