// The names under which the matriarch_commits module lets only members stream (preload/README.md).
#pragma once

#include <string>

#include "model/cluster.hpp"

namespace matriarch::postgres {

// Part of the options in a member's primary_conninfo. The leader of a standby cluster does not use it.
inline constexpr const char* kAsMember = " -c matriarch.member=on";
inline constexpr const char* kMembersSetting = "matriarch.members";

// The value of that setting: the members whose keys say that they connect with kAsMember. A member that is down stays
// as `before` has it, since that is when an unmanaged WAL receiver could take its place.
std::string reserved_names(const model::Cluster& cluster, const std::string& before);
bool releases_a_name(const std::string& before, const std::string& after);

}  // namespace matriarch::postgres
