// One number for all decisions of a run. A change that is to keep behaviour must keep it for every seed.
#pragma once

#include <cstdint>

#include "model/decision.hpp"

namespace matriarch::simulation {

// Adds time, node, rules, actions, needs and the time to wake. Sentences and the memory are left out.
std::uint64_t digest_with(std::uint64_t digest, int node, model::Instant now, const model::Decision& decision);

}  // namespace matriarch::simulation
