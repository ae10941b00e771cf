// What a connection string cannot express: the additional arguments that a driver needs, and what its user must know.
// Pure.
#pragma once

#include <boost/json/object.hpp>
#include <string>
#include <vector>

#include "routers/connection_strings.hpp"

namespace matriarch::routers {

struct DriverNote {
  std::string code, text;
};

struct DriverNeeds {
  boost::json::object arguments;  // for the call that connects; a note lists them too
  std::vector<DriverNote> notes;
};

DriverNeeds needs_of(const SqlClient& client, const WayIn& way);

}  // namespace matriarch::routers
