// The routers that `matriarch route` has set up, as the dynamic configuration lists them in `matriarch.routers`.
#pragma once

#include <boost/json/object.hpp>
#include <string>
#include <vector>

#include "model/settings.hpp"

namespace matriarch::model {

struct Router {
  std::string name;
  bool is_pooler = false;  // PgBouncer; else HAProxy
  HostPort address;
};

// Without entries that cannot be read.
std::vector<Router> routers_in(const boost::json::object& dynamic);
// A patch for that document.
boost::json::object listing(const Router& router);

}  // namespace matriarch::model
