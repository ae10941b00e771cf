// What the rules would decide if some members were gone.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "checks/facts.hpp"

namespace matriarch::checks {

// One member that is left, and what its rules say.
struct Expectation {
  std::string name;
  bool leads = false;      // it goes on leading, or takes the lock; of several the first to ask
  std::string rule, says;  // of the last decision
  std::string why;         // the reason that it notes, else `says`
  bool awaits_absent = false;  // for 15 s, before it leads
};
Expectation expect(const Facts& facts, const MemberFacts& member, const std::set<std::string>& down, const model::DynamicSettings& dynamic);

// Only the embedded store can lose it by that.
bool store_keeps_majority(const Facts& facts, const std::set<std::string>& down);

struct Outlook {
  std::string lost_leader;              // empty: it is not among those that are down
  bool store_has_majority = true;       // of the embedded store, where these members vote too
  model::Milliseconds ttl{0};           // how long a lease outlives its holder
  std::vector<Expectation> members;
  bool runs_fence_command = false;
  bool is_taken_over = false;               // the lease is not waited for
  std::optional<std::uint64_t> loss_bytes;  // WAL of the old leader that its likeliest successor has not received
  bool is_synchronous = false;              // then nothing that was confirmed is in there
};

Outlook without_members(const Facts& facts, const std::set<std::string>& down);

}  // namespace matriarch::checks
