#include "model/json_fields.hpp"

namespace matriarch::model {

const boost::json::object& JsonFields::all() const {
  static const boost::json::object kNone;
  return object_ != nullptr ? *object_ : kNone;
}

const boost::json::value& value_at(JsonFields fields, std::string_view key) {
  static const boost::json::value kNull;
  const auto* value = fields.all().if_contains(key);
  return value != nullptr ? *value : kNull;
}

const boost::json::object& object_at(JsonFields fields, std::string_view key) {
  return JsonFields(value_at(fields, key)).all();
}

const boost::json::array& array_at(JsonFields fields, std::string_view key) {
  static const boost::json::array kNone;
  const auto* array = value_at(fields, key).if_array();
  return array != nullptr ? *array : kNone;
}

std::string text_at(JsonFields fields, std::string_view key) {
  return field_at<std::string>(fields, key);
}

bool flag_at(JsonFields fields, std::string_view key, bool otherwise) {
  return field_at<bool>(fields, key, otherwise);
}

const boost::json::value* find_by_path(JsonFields fields, std::string_view path) {
  const std::size_t dot = path.find('.');
  const auto* value = fields.all().if_contains(path.substr(0, dot));
  return dot == std::string_view::npos || value == nullptr ? value : find_by_path(*value, path.substr(dot + 1));
}

std::string text_by_path(JsonFields fields, std::string_view path) {
  const auto* found = find_by_path(fields, path);
  return found != nullptr && found->is_string() ? std::string(found->get_string()) : "";
}

boost::json::object* section_at(boost::json::object& tree, std::string_view key) {
  auto* value = tree.if_contains(key);
  return value != nullptr ? value->if_object() : nullptr;
}

boost::json::object& make_section(boost::json::object& tree, std::string_view key) {
  auto& value = tree[key];
  return value.is_object() ? value.get_object() : value.emplace_object();
}

}  // namespace matriarch::model
