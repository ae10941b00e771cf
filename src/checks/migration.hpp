// The order in which members migrate from Patroni to Matriarch, or back: one at a time, and the primary last, so that
// only one switchover is needed. In a paused cluster PostgreSQL is not restarted, and any order will do.
#pragma once

#include <string>
#include <vector>

#include "checks/facts.hpp"

namespace matriarch::checks {

// kMatriarch in any unit; kInOwnUnit: Matriarch, and no longer in Patroni's unit.
enum class Software { kPatroni, kMatriarch, kInOwnUnit };
std::string_view to_text(Software software);

bool runs(const MemberFacts& member, Software software);

// The members that do not run `to` yet, in the order in which they are to move.
std::vector<std::string> left_to_move(const Facts& facts, Software to);

// Each of these returns a sentence, or nothing if all is well.

// Like why_not_whole(), except that a pause is no obstacle, and that a synchronous mode must have its synchronous
// standby.
std::string why_not_settled(const Facts& facts, const std::string& apart_from = {});
// Why this member cannot move until the operator does something.
std::string why_cannot_move(const Facts& facts, const std::string& name);
// Why the member cannot move yet, as when another member is being migrated or the cluster has not settled.
std::string why_must_wait(const Facts& facts, const std::string& name, Software to);

}  // namespace matriarch::checks
