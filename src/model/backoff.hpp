// The pause before another attempt, which doubles with each failure in a row.
#pragma once

#include <algorithm>

#include "model/time.hpp"

namespace matriarch::model {

class Backoff {
 public:
  constexpr Backoff(Milliseconds first, Milliseconds longest) : first_(first), longest_(longest) {}

  Milliseconds after_failure() { return pause_ = std::clamp(pause_ * 2, first_, longest_); }
  // No pause after a success, and the next failure counts as the first.
  Milliseconds after(bool has_succeeded) { return has_succeeded ? pause_ = Milliseconds(0) : after_failure(); }
  bool is_failing() const { return pause_.count() > 0; }

 private:
  Milliseconds first_, longest_, pause_{0};
};

}  // namespace matriarch::model
