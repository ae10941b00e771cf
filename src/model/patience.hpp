// When an agent counts as hung, for its own API and for whoever reads its status.
#pragma once

#include "model/time.hpp"

namespace matriarch::model {

constexpr bool decision_is_overdue(Milliseconds age, Milliseconds loop_wait) {
  return age > 2 * loop_wait + Milliseconds{2'000};
}

}  // namespace matriarch::model
