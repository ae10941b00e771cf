// Whose sessions a change of the primary would end, for a dry run.
#pragma once

#include <boost/json/object.hpp>
#include <string>

#include "ctl/context.hpp"

namespace matriarch::ctl {

// Asks the members, and prints a line for each that has any. Returns them by member. `candidate` may be empty.
boost::json::object tell_sessions_in_the_way(Context& context, const model::Cluster& cluster,
                                             const std::string& candidate);

}  // namespace matriarch::ctl
