// Builds the write requests for Kubernetes. Pure.
#pragma once

#include <boost/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "store/kubernetes/client.hpp"
#include "store/kubernetes/place.hpp"

namespace matriarch::store::kubernetes {

// What an object is to become; null removes an annotation or a label.
struct Fields {
  boost::json::object annotations = {}, labels = {};
  boost::json::value subsets = nullptr;  // of Endpoints; null: left as they are
};

// A merge patch. It gets 409 if `version` is not 0 and the object has another, and 404 if there is no object.
Call change_of(const std::string& path, const Fields& fields, std::int64_t version);

// A creation, with the cluster's labels. It gets 409 if the object exists.
Call creation_of(const std::string& path, const std::string& name, const Place& place, const Fields& fields);

// A JSON patch that depends on annotations instead of a version. It gets 422 if one of them has another value, and 404
// if there is no object.
using Expected = std::vector<std::pair<std::string, std::string>>;
Call guarded_change_of(const std::string& path, const Expected& expected, const Fields& fields);

}  // namespace matriarch::store::kubernetes
