// The types that all of this module speaks in.
#pragma once

#include <boost/json.hpp>
#include <map>
#include <stdexcept>
#include <string>
#include <vector>

namespace matriarch::operations {

namespace json = boost::json;

using Words = std::vector<std::string>;
using Texts = std::map<std::string, std::string>;
using Login = Texts;  // libpq's keywords
// A part of a configuration file, which is only passed on.
using Options = json::object;

// Its text is for the operator.
struct Failed : std::runtime_error {
  using std::runtime_error::runtime_error;
};

}  // namespace matriarch::operations
