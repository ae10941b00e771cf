// What is wrong with a transaction whatever the state of the store: sizes, counts, contradictory wishes, one key
// written twice.
#pragma once

#include <expected>

#include "consensus/machine/command.hpp"
#include "consensus/machine/outcome.hpp"

namespace matriarch::consensus::machine {

std::expected<void, Refusal> check_shape(const Transaction& transaction, const Limits& limits);

}  // namespace matriarch::consensus::machine
