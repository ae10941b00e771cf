// What a PATCH /config will do. Roles, checks and the agent all go by this form of it.
#pragma once

#include <boost/json.hpp>

namespace matriarch::rest {

// To PostgreSQL TimeZone and timezone are one setting: a patch of the one also removes the other from `document`.
boost::json::object normalised_patch(boost::json::object patch, const boost::json::object& document);

}  // namespace matriarch::rest
