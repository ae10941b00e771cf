// The difference between two versions of the dynamic configuration, for the history of changes.
#pragma once

#include <boost/json.hpp>

namespace matriarch::settings {

// {"postgresql.parameters.work_mem": "4MB -> 8MB", "pause": "(none) -> true"}, secrets masked; the first 50 keys.
boost::json::object what_changed(const boost::json::object& before, const boost::json::object& after);

}  // namespace matriarch::settings
