// The names under which the library of matriarch.protect_commits lets only members stream (preload/README.md).
#pragma once

#include <string>

#include "model/cluster.hpp"

namespace matriarch::postgres {

// Among the options of a member's primary_conninfo. The leader of a standby cluster goes without.
inline constexpr const char* kAsMember = " -c matriarch.member=on";
inline constexpr const char* kMembersSetting = "matriarch.members";

// The value of that setting: the members whose keys say that they connect so. One that is away stays as `before` has
// it, since that is when a stranger takes its place.
std::string reserved_names(const model::Cluster& cluster, const std::string& before);
bool releases_a_name(const std::string& before, const std::string& after);

}  // namespace matriarch::postgres
