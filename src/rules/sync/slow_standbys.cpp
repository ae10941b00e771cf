#include "rules/sync/slow_standbys.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "rules/engine/facts.hpp"
#include "succession/speed.hpp"

namespace matriarch::rules {
namespace {

using namespace std::chrono_literals;

bool is_slower_now(const Situation& s, const model::MemberName& name) {
  return succession::is_clearly_slower(name, s.seen.postgres, cluster(s));
}

int recent_moves(const Situation& s) {
  return s.seen.now < s.memory.sync.moved_for_speed_at + 1h ? s.memory.sync.moves_for_speed : 0;
}

// Bursts of load may favour each standby in turn. Waiting costs little, since a failover also prefers the faster
// standby.
model::Milliseconds patience_with_slow_standby(const Situation& s) {
  constexpr std::array<model::Milliseconds, 3> kAfterMoves{10s, 2min, 20min};
  return kAfterMoves.at(std::min(static_cast<std::size_t>(recent_moves(s)), kAfterMoves.size() - 1));
}

bool speeds_must_be_compared(const Situation& s) {
  if (!holds_lease(s) || !s.seen.postgres.is_primary || !sync_active(s) || quorum_requested(s)) return false;
  return !s.memory.sync.slow_since.empty() ||
         std::ranges::any_of(cluster(s).sync.voters, [&](const auto& name) { return is_slower_now(s, name); });
}

Plan compare_speeds(const Situation& s) {
  model::SyncProgress sync = s.memory.sync;
  Plan plan;
  const auto is_over = [&](const auto& name) { return !cluster(s).sync.is_voter(name) || !is_slower_now(s, name); };
  std::erase_if(sync.slow_since, [&](const auto& entry) { return is_over(entry.first); });
  std::erase_if(sync.too_slow, is_over);
  for (const model::MemberName& name : cluster(s).sync.voters) {
    if (is_over(name) || sync.too_slow.contains(name)) continue;
    const model::Instant due = sync.slow_since.emplace(name, s.seen.now).first->second + patience_with_slow_standby(s);
    if (s.seen.now < due) {
      plan.wake_at = earliest(plan.wake_at, due);
      continue;
    }
    sync.too_slow.insert(name);
    sync.moves_for_speed = recent_moves(s) + 1;
    sync.moved_for_speed_at = s.seen.now;
    const std::int64_t seconds = cluster(s).find(name)->notes.replay_seconds;
    plan.notes.push_back(
        fmt::format("{} needs at least {} s to replay its WAL: a faster standby will become synchronous, if priorities "
                    "and sites allow",
                    name, seconds));
    plan.actions.emplace_back(model::RecordEvent{"standby_slow", {{"standby", name.text}, {"seconds", seconds}}});
  }
  plan.memory = remembering(s, [&](model::Memory& memory) { memory.sync = std::move(sync); });
  return plan;
}

}  // namespace

bool is_too_slow(const Situation& s, const model::MemberName& name) {
  return cluster(s).sync.is_voter(name) ? s.memory.sync.too_slow.contains(name) : is_slower_now(s, name);
}

Rule slow_standbys_duty() {
  return {"standby-replays-slowly", speeds_must_be_compared, compare_speeds,
          "A synchronous standby replays clearly more slowly than another standby: after 10 s, prefer the faster one. "
          "Wait longer before the next such change."};
}

}  // namespace matriarch::rules
