// An age as an operator reads it.
#pragma once

#include <chrono>
#include <string>

namespace matriarch::model {

// "12 d", "3 h 20 min", "41 s".
std::string duration_text(std::chrono::seconds duration);

}  // namespace matriarch::model
