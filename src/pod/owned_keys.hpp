// The values own the keys of the shared configuration that they set, and no others. Pure.
#pragma once

#include <boost/json.hpp>
#include <string>

namespace matriarch::pod {

// `present` with every key of `wanted`. A key that the values have set before, and set no more, gets back what it had
// then. matriarch.values has the record of that. A list is one value.
boost::json::object with_values(boost::json::object present, const boost::json::object& wanted);

// Whether the values own this parameter of PostgreSQL, or have given it up with the last change.
bool is_parameter_of_values(const boost::json::object& configuration, const std::string& name);

// The patch that makes `after` of `before`.
boost::json::object patch_between(const boost::json::object& before, const boost::json::object& after);

}  // namespace matriarch::pod
