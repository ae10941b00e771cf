// The end of a take-over: first /sync, then the leader key. The other way round, the old primary could still veto, and
// confirm commits beside its successor.
#include "rules/election/contest.hpp"
#include "rules/election/lock.hpp"
#include "rules/engine/facts.hpp"
#include "rules/engine/tables.hpp"
#include "rules/sync/record.hpp"
#include "succession/proof.hpp"

namespace matriarch::rules {
namespace {

bool holder_is_fenced(const Situation& s) {
  const auto& key = s.seen.store.void_key;
  return key && (has_committed(s) ? !may_be_older_copy(s) : !sync_requested(s));
}
Plan replace_key(const Situation& s) {
  Plan plan = acquire(s, fmt::format("taking the leader lock from {}, which is fenced", s.seen.store.void_key->name));
  plan.actions = {model::AcquireLease{.sync_revision = cluster(s).sync.revision, .replaces = s.seen.store.void_key}};
  return plan;
}

bool is_being_written(const Situation& s) {
  return under_way(s, model::WriteKind::kSync);
}
Plan await_write(const Situation&) {
  return {.says = "writing /sync to take over"};
}

bool lacks_votes(const Situation& s) {
  return !has_fenced_the_leader(contest(s).me, contest(s).all);
}
Plan await_votes(const Situation& s) {
  return stand_back(s, fmt::format("no take-over: it needs {} of the synchronous standbys, this one among them, "
                                   "caught up since their start and no longer replicating",
                                   cluster(s).sync.quorum + 1));
}

Plan commit(const Situation& s) {
  const SyncPlan planned = sync_plan(s);
  model::WriteSync record = own_record(s, planned.voters, planned.quorum);
  record.fenced.insert(cluster(s).sync.leader);
  return {.actions = {std::move(record)},
          .says = fmt::format("taking over: {} can confirm nothing any more", cluster(s).sync.leader),
          .memory = remembering(s, [&](model::Memory& memory) {
            if (auto& times = std::get<model::Electing>(memory.role).before_lease_end) times->committed_at = s.seen.now;
          })};
}

}  // namespace

Table takeover_table() {
  return {
      .name = "take-over",
      .about = "This standby would win the race, but no lease has ended the old primary.",
      .verdicts =
          {
              {"replace-key", holder_is_fenced, replace_key,
               "/sync names this node and fences the holder, or fence_command has stopped it: replace its key (S32)."},
              {"take-over-on-its-way", is_being_written, await_write, "A write of /sync is on its way."},
              {"not-fenced", lacks_votes, await_votes,
               "The old primary may still confirm commits: wait for more votes, or for the end of its lease (S32).",
               "following"},
              {"commit-take-over", always, commit,
               "Enough standbys have ended their streams: make this node the leader in /sync, unless that has "
               "changed since the fence (S32)."},
          },
  };
}

}  // namespace matriarch::rules
