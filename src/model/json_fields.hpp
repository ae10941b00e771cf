// The one way to read JSON: our own documents with decode(), and those of Patroni, a store or a tool field by field.
//
// Nothing here fails. A field that is missing or of another type reads as empty, and so does every field of a value
// that is not an object. So calls can be nested: text_at(object_at(answer, "patroni"), "version"). A reference lives as
// long as the document.
#pragma once

#include "model/json_codec.hpp"

namespace matriarch::model {

// The fields of whatever may be an object.
class JsonFields {
 public:
  JsonFields(const boost::json::object& object) : object_(&object) {}
  JsonFields(const boost::json::object* object) : object_(object) {}
  JsonFields(const boost::json::value& value) : object_(value.if_object()) {}
  JsonFields(const std::optional<boost::json::value>& value) : object_(value ? value->if_object() : nullptr) {}

  const boost::json::object& all() const;

 private:
  const boost::json::object* object_;
};

const boost::json::value& value_at(JsonFields fields, std::string_view key);  // null where there is none
const boost::json::object& object_at(JsonFields fields, std::string_view key);
const boost::json::array& array_at(JsonFields fields, std::string_view key);
std::string text_at(JsonFields fields, std::string_view key);
bool flag_at(JsonFields fields, std::string_view key, bool otherwise = false);
// By a path with dots, as in "postgresql.parameters". Unlike value_at, it tells a null from what is missing.
const boost::json::value* find_by_path(JsonFields fields, std::string_view path);
std::string text_by_path(JsonFields fields, std::string_view path);

// For changing a nested object. If it is missing, the first returns null and the second creates it.
boost::json::object* section_at(boost::json::object& tree, std::string_view key);
boost::json::object& make_section(boost::json::object& tree, std::string_view key);

// A number that fits into T, or anything else that json_codec.hpp reads: an optional, a list of texts, a struct.
template <typename T>
T field_at(JsonFields fields, std::string_view key, T otherwise = {}) {
  T field{};
  return codec::Reader().read(value_at(fields, key), field) ? field : otherwise;
}

// Reads one of our documents. A field that is missing, or of another type, keeps its default. Unknown fields are
// skipped.
template <codec::Struct T>
T decode(JsonFields fields) {
  T value{};
  codec::Reader().read_members(fields.all(), value);
  return value;
}

}  // namespace matriarch::model
