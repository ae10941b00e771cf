// Records pause and maintenance as separate events. They are keys of the dynamic configuration, but an operator who
// reads the event log does not look for them among the configuration changes.
#pragma once

#include <boost/json/object.hpp>

#include "ports/journal.hpp"

namespace matriarch::node {

// Records what has begun or ended between two versions of the dynamic configuration.
void record_changes_of_mode(const boost::json::object& before, const boost::json::object& after,
                            ports::Journal& journal);

}  // namespace matriarch::node
