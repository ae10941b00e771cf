#include "rules/leading/faster_standby.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "rules/election/contest.hpp"
#include "rules/election/lock.hpp"
#include "rules/engine/facts.hpp"
#include "rules/engine/requests.hpp"
#include "rules/sync/record.hpp"
#include "succession/proof.hpp"
#include "succession/speed.hpp"

namespace matriarch::rules {
namespace {

using model::MemberName;
using model::Milliseconds;

constexpr Milliseconds kFetchWithin{5'000}, kBetweenLooksAtOthers{50};

model::Instant won_at(const Situation& s) {
  return as_leader(s).takeover.value_or(model::Takeover()).won_at;
}

// If the own-WAL mark is absent, no agent has told this server to promote.
bool may_yield(const Situation& s) {
  const auto& node = s.seen.postgres;
  if (!succession::is_worth_yielding(node.replay_takes) || node.may_have_own_wal || node.query_failed) return false;
  const bool has_yielded = s.memory.candidacy.yielded_at && s.memory.candidacy.yielded_on == standby_timeline(s);
  const bool leads_the_record = !sync_requested(s) || cluster(s).sync.leader == me(s);
  return as_leader(s).takeover && leads_the_record && !has_yielded && !paused(s) && !request_is_in_force(s) &&
         s.seen.now < won_at(s) + kFetchWithin;
}

// The old primary is not polled: only one poll runs at a time, and waiting for an unreachable member would delay the
// next. A name with a comma cannot be written to /sync.
Names other_standbys(const Situation& s) {
  Names names;
  for (const auto& [name, member] : cluster(s).members) {
    if (name != me(s) && member.role == "replica" && !member.api_url.empty() && !member.tags.nofailover() &&
        !name.text.contains(',') && !cluster(s).sync.fenced.contains(name))
      names.insert(name);
  }
  return names;
}

struct FasterStandbys {
  Names all;
  Names with_all_wal;
  Names asked_again;  // a poll forgets the earlier answers
};
FasterStandbys faster_standbys(const Situation& s) {
  const succession::Electorate all{.cluster = cluster(s), .settings = s.seen.dynamic()};
  const succession::Candidate& winner = contest(s).me;
  FasterStandbys faster;
  for (const MemberName& name : other_standbys(s)) {
    const model::PeerStatus* answer = answer_of(s, name, won_at(s));
    if (answer == nullptr) faster.asked_again.insert(name);
    if (answer == nullptr || !answer->reachable) continue;
    const succession::Candidate member = succession::candidate_of(name, *answer, cluster(s));
    if (!succession::ready_sooner(member, winner, all)) continue;
    faster.all.insert(name);
    const bool has_flushed =
        succession::has_received_all(name, s.seen.postgres) || succession::has_replayed_all_of(winner, member);
    if (has_flushed && (!sync_requested(s) || succession::can_stand_in_for(winner, member, all)))
      faster.with_all_wal.insert(name);
  }
  return faster;
}

bool is_on_record(const Situation& s, const Names& names) {
  return !sync_requested(s) || (cluster(s).sync.voters == names && cluster(s).sync.quorum == 0 &&
                                !under_way(s, model::WriteKind::kSync) && !s.seen.store.sync_is_in_doubt);
}

bool faster_standby_can_lead(const Situation& s) {
  if (!may_yield(s)) return false;
  const Names ready = faster_standbys(s).with_all_wal;
  return !ready.empty() && is_on_record(s, ready);
}
Plan yield_lock(const Situation& s) {
  const Names ready = faster_standbys(s).with_all_wal;
  const std::string why = fmt::format("this node needs about {} s to replay its WAL, and {} can be promoted sooner",
                                      s.seen.postgres.replay_takes / std::chrono::seconds(1), fmt::join(ready, " or "));
  Plan plan = give_back(s, why);
  plan.actions.emplace_back(model::RecordEvent{"gave_way", {{"reason", why}}});
  plan.memory = remembering(s, [&](model::Memory& memory) {
    memory.candidacy.asked_at = memory.candidacy.yielded_at = s.seen.now;
    memory.candidacy.yielded_on = standby_timeline(s);
  });
  return plan;
}

// The key stays in the view until the release has arrived.
bool release_is_on_its_way(const Situation& s) {
  return has_just_yielded(s) && s.memory.candidacy.yielded_at >= won_at(s);
}
Plan await_release(const Situation& s) {
  return {.says = "releasing the leader lock for a standby that can be promoted sooner",
          .wake_at = s.seen.now + kBetweenLooksAtOthers};
}

bool faster_standby_has_all_wal(const Situation& s) {
  return may_yield(s) && !faster_standbys(s).with_all_wal.empty();
}
Plan record_faster_standbys(const Situation& s) {
  Plan plan{.says = "writing /sync for a standby that can be promoted sooner", .keep_lease = true};
  if (!under_way(s, model::WriteKind::kSync)) plan.actions = {own_record(s, faster_standbys(s).with_all_wal, 0)};
  plan.wake_at = s.seen.now + kBetweenLooksAtOthers;
  return plan;
}

// A single answer does not rule a standby out, since it may be just switching to this node. While replay progresses,
// waiting costs nothing.
bool faster_standby_may_come(const Situation& s) {
  if (!may_yield(s)) return false;
  if (s.seen.postgres.replay_hold == model::ReplayHold::kNothing && !other_standbys(s).empty()) return true;
  const FasterStandbys faster = faster_standbys(s);
  return !faster.all.empty() || !faster.asked_again.empty();
}
Plan await_faster_standby(const Situation& s) {
  Plan plan{.says = "WAL replay is slow on this node: looking for a standby that can be promoted sooner",
            .keep_lease = true,
            .needs = {.fresh_positions = s.seen.now >= s.seen.postgres.observed_at + kBetweenLooksAtOthers},
            .wake_at = s.seen.now + kBetweenLooksAtOthers};
  if (s.seen.peers_asked_at < won_at(s) || s.seen.now >= s.seen.peers_asked_at + kBetweenLooksAtOthers) {
    FasterStandbys faster = faster_standbys(s);
    faster.all.merge(faster.asked_again);
    plan.needs.poll_peers = faster.all.empty() ? other_standbys(s) : std::move(faster.all);
  }
  return plan;
}

}  // namespace

std::vector<Rule> yielding_verdicts() {
  return {
      {"yielding", release_is_on_its_way, await_release, "This node has released the lock: do not promote."},
      {"yield-to-faster-standby", faster_standby_can_lead, yield_lock,
       "An eligible standby that can be promoted clearly sooner has flushed all of this node's WAL: release the lock."},
      {"record-faster-standby", faster_standby_has_all_wal, record_faster_standbys,
       "A faster standby has every acknowledged commit, and this node has acknowledged none: name that standby in "
       "/sync (S5)."},
      {"await-faster-standby", faster_standby_may_come, await_faster_standby,
       "Replay takes 2 s or more on this node: for up to 5 s, let a faster standby fetch the WAL that it lacks."},
  };
}

}  // namespace matriarch::rules
