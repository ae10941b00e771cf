// What replication promises now, in words.
#pragma once

#include <string>

#include "checks/facts.hpp"

namespace matriarch::checks {

std::string guarantee_of(const Facts& facts, const model::DynamicSettings& dynamic);

}  // namespace matriarch::checks
