// With `matriarch.lock_commands`, a key that names a program or a library takes effect only in a node's own file.
#pragma once

#include <boost/json.hpp>

#include "settings/complaint.hpp"

namespace matriarch::settings {

// Returns the dynamic configuration without such keys, and adds a warning for each.
boost::json::object without_commands(boost::json::object document, Complaints& complaints);

// Returns an error for each such key that a change adds or alters. Removing one is allowed.
Complaints refuse_commands(const boost::json::object& before, const boost::json::object& after);

}  // namespace matriarch::settings
