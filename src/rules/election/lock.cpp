#include "rules/election/lock.hpp"

#include "rules/engine/facts.hpp"

namespace matriarch::rules {

// After a lost response to the acquisition, or a guard that changed, the view is read again before the next attempt.
constexpr model::Milliseconds kAcquireAgainAfter{300};

bool asked_for_the_lock_already(const Situation& s) {
  return s.seen.now < s.memory.candidacy.asked_at + kAcquireAgainAfter &&
         s.memory.candidacy.asked_on == cluster(s).revision;
}

// The request carries the revisions of /sync and /failover that the decision was based on. If one has changed, the
// election is evaluated again.
Plan acquire(const Situation& s, std::string says) {
  model::AcquireLease guards;
  if (sync_requested(s)) guards.sync_revision = cluster(s).sync.revision;
  guards.failover_revision = cluster(s).failover_revision;
  return {.actions = {guards},
          .says = std::move(says),
          .keep_lease = true,
          .wake_at = s.seen.now + kAcquireAgainAfter,
          .memory = remembering(s, [&](model::Memory& memory) {
            memory.candidacy.asked_at = s.seen.now;
            memory.candidacy.asked_on = cluster(s).revision;
            memory.evidence.sync_revision_won_on = cluster(s).sync.revision;
          })};
}

Plan take_over_own_key(const Situation& s) {
  Plan plan = acquire(s, "taking over the leader lock from a previous run of this agent");
  plan.actions = {model::AcquireLease{.only_if_ours = true}};
  return plan;
}

Plan give_back(const Situation& s, std::string why) {
  Plan plan{.actions = {model::ReleaseLease{.reason = why}}, .says = "released the leader lock: " + why};
  plan.memory = remembering(s, [&](model::Memory& memory) { memory.candidacy.asked_at = s.seen.now; });
  return plan;
}

bool has_just_yielded(const Situation& s) {
  constexpr model::Milliseconds kOtherLeadsWithin{3'000};
  return s.seen.now < s.memory.candidacy.yielded_at + kOtherLeadsWithin;
}

}  // namespace matriarch::rules
