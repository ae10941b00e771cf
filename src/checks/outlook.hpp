// What the rules would decide if some members were gone.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "checks/facts.hpp"

namespace matriarch::checks {

// What the rules of one of the remaining members would decide.
struct Expectation {
  std::string name;
  bool leads = false;          // it stays the leader, or takes the lock; among several, the first to ask wins
  std::string rule, says;      // of the last decision
  std::string why;             // the last note of that decision; without one, `says`
  bool awaits_absent = false;  // it would first wait up to 15 s for the absent members
};
Expectation expect(const Facts& facts, const MemberFacts& member, const std::set<std::string>& down,
                   const model::DynamicSettings& dynamic);

// Whether the store has a quorum without these members. An external store does not depend on them.
bool store_keeps_majority(const Facts& facts, const std::set<std::string>& down);

// The members and witnesses of each site; those that name none are under "".
std::map<std::string, std::set<std::string>> sites_of(const Facts& facts);
// Whether a standby is streaming that the primary may make synchronous, in a permitted site.
bool somebody_can_confirm(const Facts& facts, const MemberFacts& primary, const std::set<std::string>& down);

struct Outlook {
  std::string lost_leader;         // empty: the leader is not among those that are down
  bool store_has_majority = true;  // of the embedded store, where these members vote too
  model::Milliseconds ttl{0};      // how long a lease outlives its holder
  std::vector<Expectation> members;
  bool runs_fence_command = false;
  bool is_taken_over = false;               // a fast failover: the lease is not waited for
  std::optional<std::uint64_t> loss_bytes;  // WAL of the old leader that its likeliest successor has not received
  bool is_synchronous = false;              // then `loss_bytes` holds no acknowledged commit
  bool commits_wait = false;                // strict mode, and no standby is left to acknowledge commits
  bool may_lack_commits = false;            // an acknowledged commit may be on none of the remaining members
};

Outlook without_members(const Facts& facts, const std::set<std::string>& down);

}  // namespace matriarch::checks
