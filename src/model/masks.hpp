// A configuration as everybody but an admin sees it: in the API, events, messages and reports. Also restores the masked
// values when such a document is sent back.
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

// The same for pending_restart_reason: {PARAMETER: {"old_value": ..., "new_value": ...}}.
boost::json::object restart_reasons_with_masks(boost::json::object reasons);

// The same for a member's document, or its row of GET /cluster. A pending restart contains the values of parameters.
boost::json::object member_with_masks(boost::json::object member);

// Returns `sent`, a configuration or a patch, with each mask replaced by the value in `stored`. The error names a key
// whose mask matches no stored value, or several. The result has only the masks that `stored` itself has.
Result<boost::json::object> with_real_values(boost::json::object sent, const boost::json::object& stored);

}  // namespace matriarch::model
