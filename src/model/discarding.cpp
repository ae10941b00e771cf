#include "model/discarding.hpp"

#include "model/json_fields.hpp"

namespace matriarch::model {

bool may_discard(const boost::json::object& dynamic) {
  return flag_at(object_at(dynamic, "standby_cluster"), "may_discard");
}

boost::json::object without_consent_to_discard(boost::json::object dynamic) {
  dynamic.at("standby_cluster").as_object().erase("may_discard");
  return dynamic;
}

}  // namespace matriarch::model
