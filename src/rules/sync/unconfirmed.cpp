#include "rules/sync/unconfirmed.hpp"

#include <algorithm>

#include "rules/election/successors.hpp"
#include "rules/engine/facts.hpp"
#include "rules/engine/requests.hpp"
#include "rules/sync/standbys.hpp"
#include "rules/sync/sync_names.hpp"
#include "succession/proof.hpp"

namespace matriarch::rules {
namespace {

using succession::could_elect;
using succession::has_received_all;

constexpr model::Milliseconds kBetweenLooksAtSenders{50};

bool could_receive(const Situation& s, const model::Member& member) {
  return member.name != me(s) && member.is_running() && !member.tags.nostream();
}

// In strict mode: whether too few standbys have all of this node's WAL, counted as for a commit. A synchronous standby
// that is down does not count, since it leaves the record as soon as there is a primary, unless no other standby can
// take its place.
bool awaits_receivers(const Situation& s) {
  if (!sync_active(s) || min_sync(s) == 0) return false;
  int receivers = 0, complete = 0, lacking_voters = 0;
  for (const auto& [name, member] : cluster(s).members) {
    if (!could_receive(s, member)) continue;
    ++receivers;
    if (has_received_all(name, s.seen.postgres)) {
      ++complete;
    } else if (cluster(s).sync.is_voter(name)) {
      ++lacking_voters;
    }
  }
  if (receivers == 0) return !cluster(s).sync.voters.empty();
  return complete == 0 || could_elect(lacking_voters, cluster(s).sync);
}

// Each promotion starts a new timeline, and a server that crashes repeatedly must not start one each time.
bool was_promoted_again_and_again(const Situation& s) {
  constexpr std::ptrdiff_t kInARow = 3;
  if (changes_too_many(s) == 0) return false;
  const auto& lines = cluster(s).history->lines;
  const auto is_of_another = [&](const model::HistoryLine& line) { return line.new_leader != me(s).text; };
  return std::find_if(lines.rbegin(), lines.rend(), is_of_another) - lines.rbegin() >= kInARow;
}

bool own_wal_is_only_here(const Situation& s) {
  const auto& node = s.seen.postgres;
  if (voters_lack_own_wal(s)) {
    return !was_asked_for(s) &&
           s.seen.now < latest(node.state_since, s.memory.candidacy.asked_at) + succession::kOwnWalInQuorum.after();
  }
  const bool led_last = node.may_have_own_wal && cluster(s).sync.leader == me(s);
  // A standby that must be rewound or reinitialized needs a primary first, so the wait is limited.
  const bool has_patience = s.seen.now < node.state_since + succession::kOwnWalInStrictMode.after();
  return led_last && has_patience && !paused(s) && !was_asked_for(s) && awaits_receivers(s);
}

Plan await_receiver(const Situation& s) {
  return {.says = "waiting for a standby to receive this node's last WAL before promoting",
          .keep_lease = true,
          .needs = {.fresh_positions = s.seen.now >= s.seen.postgres.observed_at + kBetweenLooksAtSenders},
          .wake_at = s.seen.now + kBetweenLooksAtSenders};
}

}  // namespace

bool own_wal_must_be_shared(const Situation& s) {
  return awaits_receivers(s) && !my_tags(s).nofailover() && !was_promoted_again_and_again(s);
}

bool voters_lack_own_wal(const Situation& s) {
  if (!votes_are_counted(s) || min_sync(s) > 0 || !s.seen.postgres.may_have_own_wal) return false;
  const auto& sync = cluster(s).sync;
  const auto lacks_it = [&](const model::MemberName& name) {
    return name != me(s) && !has_received_all(name, s.seen.postgres);
  };
  return could_elect(std::ranges::count_if(voters_now(s), lacks_it) + (lacks_it(sync.leader) ? 1 : 0), sync);
}

bool restart_would_show_unconfirmed(const Situation& s) {
  if (!holds_lease(s) || !s.seen.postgres.is_primary || paused(s) || !own_wal_must_be_shared(s)) return false;
  const auto is_away = [&](const model::MemberName& name) { return !streams_from_here(s, name); };
  // The record is empty while one voter is exchanged for another, and stays empty if the new one stops streaming too.
  const auto is_gone = [&](const auto& member) { return is_away(member.first); };
  const bool is_alone = std::ranges::all_of(cluster(s).members, is_gone);
  return is_alone || could_elect(std::ranges::count_if(voters_now(s), is_away), cluster(s).sync);
}

Rule share_own_wal_verdict() {
  return {"own-wal-only-here", own_wal_is_only_here, await_receiver,
          "This node was a primary: wait for the standbys to receive its WAL, so that no primary shows a commit that a "
          "failover would lose. The wait is up to 15 s in strict mode, and otherwise 1 s in quorum mode."};
}

}  // namespace matriarch::rules
