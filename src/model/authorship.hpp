// Who made a change, and which configuration resulted.
#pragma once

#include <boost/json.hpp>
#include <string>

namespace matriarch::model {

// The command line sends in this header who typed the command: "anna@laptop". The variable overrides the value.
inline constexpr const char* kActorHeader = "Matriarch-Actor";
inline constexpr const char* kActorVariable = "MATRIARCH_ACTOR";

// The author of a request, from the details of its audit record: its actor, or else "USER@ADDRESS".
std::string author_of(const boost::json::object& request);

// Eight hexadecimal digits, whatever the order of the keys.
std::string checksum_of(const boost::json::object& configuration);
// Enough of the checksum to tell the changes of one minute apart, and too little to confirm a guessed password.
std::string mark_of(const boost::json::object& configuration);

}  // namespace matriarch::model
