// Before a stopped member makes a cluster of its own: is the majority really gone? Only the others can tell.
#pragma once

#include <string>

#include "consensus/membership/identity.hpp"
#include "consensus/settings.hpp"

namespace matriarch::consensus {

// Asks every member that its log names, and every peer of its settings. Returns a sentence that says why it should not
// recover alone; empty if no answer speaks against it. Blocks for two seconds at most.
std::expected<std::string, std::string> ask_survivors(const MemberSettings& settings, const membership::Home& home);

}  // namespace matriarch::consensus
