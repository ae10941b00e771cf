// The types that all of this module speaks in.
#pragma once

#include <map>
#include <stdexcept>
#include <string>
#include <vector>

namespace matriarch::operations {

using Words = std::vector<std::string>;
using Login = std::map<std::string, std::string>;  // libpq's keywords

// Its text is for the operator.
struct Failed : std::runtime_error {
  using std::runtime_error::runtime_error;
};

}  // namespace matriarch::operations
