// Before a stopped member forms a cluster of its own, checks with the other members whether the majority is really
// gone.
#pragma once

#include <string>

#include "consensus/membership/identity.hpp"
#include "consensus/settings.hpp"

namespace matriarch::consensus {

// Asks every member that this member's log names, and every peer in its settings. Returns why it should not recover
// alone; empty if no answer is a reason against it. Blocks for two seconds at most.
std::expected<std::string, std::string> ask_survivors(const MemberSettings& settings, const membership::Home& home);

}  // namespace matriarch::consensus
