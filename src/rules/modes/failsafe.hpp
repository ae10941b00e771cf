// The failsafe mode: a primary that cannot renew its lease goes on while every member agrees.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "model/observation.hpp"
#include "rules/engine/peers.hpp"
#include "rules/engine/rule.hpp"

namespace matriarch::rules {

// While this node's word to a primary without store is good (docs/reference/invariants.md S14), a cluster without leader is seen
// as led by that primary, so that no race starts and upstreams stay. Nothing: the view stands as it is.
std::optional<model::Observation> view_with_failsafe_leader(const model::Observation& seen);
// What slots go by: as the store has it, or as the members told this primary when it asked them for consent.
std::shared_ptr<const model::Cluster> view_with_exchanged_positions(const Situation& s);

// This node has agreed that a primary goes on without the store, or an earlier run of its agent may have.
bool may_be_bound_by_consent(const Situation& s);
// Who may still run as a primary on a consent of that earlier run.
Names may_count_on_forgotten_consent(const Situation& s);
// Whether the members' consent can prolong this node's lease.
bool relies_on_failsafe(const Situation& s);
// When the members' word to this node ends: until then none of them asks for the lock, also if it is given back. Nothing: it has ended.
std::optional<model::Instant> members_are_bound_until(const Situation& s);
// Early enough that a round can be repeated before the lease ends, and never more often than ten times a lease.
model::Milliseconds failsafe_interval(const Situation& s);
// Ask, and count on the answers: as soon as the lease runs short, whatever the store still says.
std::vector<Rule> failsafe_duties();

}  // namespace matriarch::rules
