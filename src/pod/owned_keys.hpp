// Pure functions. The chart's values own the keys of the dynamic configuration that they set, and no others.
#pragma once

#include <boost/json.hpp>
#include <string>

namespace matriarch::pod {

// Returns `present` with every key of `wanted`. A key that the values no longer set gets back the value that it had
// before they set it; matriarch.values records these. A list counts as one value.
boost::json::object with_values(boost::json::object present, const boost::json::object& wanted);

// Whether the values own this parameter of PostgreSQL, or have given it up with the last change.
bool is_parameter_of_values(const boost::json::object& configuration, const std::string& name);

// The patch that turns `before` into `after`.
boost::json::object patch_between(const boost::json::object& before, const boost::json::object& after);

}  // namespace matriarch::pod
