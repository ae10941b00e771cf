// standby_cluster.may_discard: the operator has agreed that members which cannot follow are reinitialized.
#pragma once

#include <boost/json/object.hpp>

namespace matriarch::model {

bool may_discard(const boost::json::object& dynamic);
// REQUIRES: may_discard(dynamic).
boost::json::object without_consent_to_discard(boost::json::object dynamic);

}  // namespace matriarch::model
