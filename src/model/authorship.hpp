// Who made a change, and which configuration it made.
#pragma once

#include <boost/json.hpp>
#include <string>

namespace matriarch::model {

// The command line says in this header who typed it: "anna@laptop". The variable overrides what it would say.
inline constexpr const char* kActorHeader = "Matriarch-Actor";
inline constexpr const char* kActorVariable = "MATRIARCH_ACTOR";

// Of a request, by the details of its audit record: its actor, else "USER@ADDRESS".
std::string author_of(const boost::json::object& request);

// Eight hexadecimal digits, whatever the order of the keys.
std::string checksum_of(const boost::json::object& configuration);
// Enough of it to tell the changes of one minute apart, and too little to confirm a guess of a password.
std::string mark_of(const boost::json::object& configuration);

}  // namespace matriarch::model
