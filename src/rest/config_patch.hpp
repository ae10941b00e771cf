// What a PATCH /config will do. Roles, checks and the agent all use this normalised form of the patch.
#pragma once

#include <boost/json.hpp>

namespace matriarch::rest {

// To PostgreSQL, TimeZone and timezone are one setting, so a patch of one spelling also removes the other from
// `document`.
boost::json::object normalised_patch(boost::json::object patch, const boost::json::object& document);

}  // namespace matriarch::rest
