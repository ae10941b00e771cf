// `matriarch.lock_commands`: what names a program or a library counts only in a node's own file.
#pragma once

#include <boost/json.hpp>

#include "settings/complaint.hpp"

namespace matriarch::settings {

// The dynamic document without such keys, and a warning for each.
boost::json::object without_commands(boost::json::object document, Complaints& complaints);

// An error for each that a change adds or alters. Taking one out is allowed.
Complaints refuse_commands(const boost::json::object& before, const boost::json::object& after);

}  // namespace matriarch::settings
