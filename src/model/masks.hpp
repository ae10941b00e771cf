// The dynamic configuration as a caller without a login sees it, and what becomes of it when it is sent back.
#pragma once

#include <boost/json.hpp>
#include <string>

#include "model/names.hpp"

namespace matriarch::model {

// "***" in place of each value whose key names a secret, a command or a connection string: nothing tells which word of
// a command is its password. Other texts are masked as in the log (model/secrets.hpp). Keys and structure stay.
boost::json::object with_masks(boost::json::object configuration);

// Whether with_masks() would hide anything in these options.
bool has_secrets(const boost::json::object& options);

// A member's document, or its row of GET /cluster. A pending restart has the values of parameters in it.
boost::json::object member_with_masks(boost::json::object member);

// `sent`, a configuration or a patch, with the value of `stored` for each mask. The error names a key whose mask stands
// for nothing, or for one of several values. A result has no mask but those that `stored` has.
Result<boost::json::object> with_real_values(boost::json::object sent, const boost::json::object& stored);

}  // namespace matriarch::model
