// What a member has found in its server and only names (postgres/formats/census.hpp).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "checks/facts.hpp"

namespace matriarch::checks {

struct Census {
  using Names = std::vector<std::string>;
  Names unsafe_settings;  // that are off, such as fsync
  Names weak_commits;     // roles and databases whose commits wait for no standby
  Names subscriptions, disabled_subscriptions;
  Names receivers;  // of WAL, that are neither members nor logical consumers
  Names ways_in;
};

// Nothing: there is no such member, or it has not told.
std::optional<Census> census_of(const MemberFacts* member);

}  // namespace matriarch::checks
