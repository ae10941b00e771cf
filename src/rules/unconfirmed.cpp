#include "rules/unconfirmed.hpp"

#include <algorithm>

#include "rules/facts.hpp"
#include "rules/race.hpp"
#include "rules/sync_names.hpp"

namespace matriarch::rules {
namespace {

// A standby that must be rewound or copied needs a primary first.
constexpr model::Milliseconds kPatienceWithReceivers{15'000};
constexpr model::Milliseconds kBetweenLooksAtSenders{50};

bool a_member_has_it_all(const Situation& s) {
  const auto& node = s.seen.postgres;
  return std::any_of(node.wal_senders.begin(), node.wal_senders.end(), [&](const model::WalSender& sender) {
    return cluster(s).find(sender.application_name) != nullptr && sender.flush >= node.lsn;
  });
}

bool own_wal_is_only_here(const Situation& s) {
  const auto& node = s.seen.postgres;
  const bool led_last = node.may_have_own_wal && cluster(s).sync.leader == me(s);
  const bool has_patience = s.seen.now < std::max(node.state_since, s.memory.acquire_asked_at) + kPatienceWithReceivers;
  return led_last && has_patience && !paused(s) && !was_asked_for(s) && own_wal_must_be_shared(s) &&
         !a_member_has_it_all(s);
}

Plan await_receiver(const Situation& s) {
  return {.says = "waiting for a standby to receive the last WAL of this node before promoting",
          .keep_lease = true,
          .needs = {.fresh_positions = s.seen.now >= s.seen.postgres.observed_at + kBetweenLooksAtSenders},
          .wake_at = s.seen.now + kBetweenLooksAtSenders};
}

}  // namespace

bool own_wal_must_be_shared(const Situation& s) {
  const auto& members = cluster(s).members;
  return sync_active(s) && min_sync(s) > 0 && std::any_of(members.begin(), members.end(), [&](const auto& member) {
           return member.first != me(s) && member.second.is_running() && !member.second.tags.nostream();
         });
}

Rule share_own_wal_verdict() {
  return {"own-wal-only-here", own_wal_is_only_here, await_receiver,
          "Strict mode, and this node led last: wait up to 15 s for a standby to receive its WAL, so that no commit is "
          "shown that a failover would take back."};
}

}  // namespace matriarch::rules
