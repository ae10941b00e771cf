// One field of a JSON object that another version, or a person, may have written.
#pragma once

#include <boost/json/object.hpp>
#include <boost/json/value_to.hpp>
#include <string_view>

namespace matriarch::model {

// `otherwise` for what is missing, or of another type.
template <typename T>
T field_at(const boost::json::object& object, std::string_view key, T otherwise = {}) {
  const auto* value = object.if_contains(key);
  if (value == nullptr) return otherwise;
  auto read = boost::json::try_value_to<T>(*value);
  return read ? std::move(*read) : otherwise;
}

}  // namespace matriarch::model
