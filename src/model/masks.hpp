// A configuration as everybody but an admin sees it: in the API, events, messages and reports. And what becomes of such
// a document when it is sent back.
#pragma once

#include <boost/json.hpp>
#include <string>

#include "model/names.hpp"

namespace matriarch::model {

// "***" in place of each text and number that is not known to be harmless (model/harmless_settings.hpp). Inside the
// other texts, passwords are masked as in the log (model/secrets.hpp). Keys, structure and booleans stay.
boost::json::object with_masks(boost::json::object configuration);
// The same for the part of a configuration that lies at this dotted path.
boost::json::value with_masks(std::string_view path, boost::json::value value);

// Of pending_restart_reason: {PARAMETER: {"old_value": ..., "new_value": ...}}.
boost::json::object restart_reasons_with_masks(boost::json::object reasons);

// A member's document, or its row of GET /cluster. A pending restart has the values of parameters in it.
boost::json::object member_with_masks(boost::json::object member);

// `sent`, a configuration or a patch, with the value of `stored` for each mask. The error names a key whose mask stands
// for nothing, or for one of several values. A result has no mask but those that `stored` has.
Result<boost::json::object> with_real_values(boost::json::object sent, const boost::json::object& stored);

}  // namespace matriarch::model
