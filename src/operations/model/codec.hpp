// Described structs as JSON, for the store and the API. A member's name is its key, so it stays in later versions.
#pragma once

#include <boost/describe.hpp>
#include <boost/mp11.hpp>
#include <optional>

#include "model/lsn.hpp"
#include "operations/model/vocabulary.hpp"

namespace matriarch::operations {
namespace codec {

template <typename T>
using Members = boost::describe::describe_members<T, boost::describe::mod_public | boost::describe::mod_inherited>;
template <typename T>
concept Struct = boost::describe::has_describe_members<T>::value;

// kStartPrimary is "start-primary".
std::string name_of_enumerator(std::string_view identifier);
// Null also for a null. Earlier releases wrote some keys with dashes.
const json::value* find(const json::object& object, std::string_view key);

template <typename T>
json::value write(const T& value) {
  if constexpr (Struct<T>) {
    json::object object;
    boost::mp11::mp_for_each<Members<T>>([&](auto member) {
      if (json::value written = write(value.*member.pointer); !written.is_null())
        object[member.name] = std::move(written);
    });
    return object;
  } else if constexpr (std::is_enum_v<T>) {
    return json::string(name_of_enumerator(boost::describe::enum_to_string(value, "k")));
  } else if constexpr (std::is_same_v<T, model::Lsn>) {
    return json::string(value.known() ? model::format_lsn(value) : "");
  } else if constexpr (std::is_arithmetic_v<T> || std::is_same_v<T, std::string> || std::is_same_v<T, json::object>) {
    return json::value(value);
  } else if constexpr (requires { value.has_value(); }) {
    return value.has_value() ? write(value.value()) : json::value();
  } else if constexpr (requires { typename T::mapped_type; }) {
    json::object object;
    for (const auto& [key, one] : value) object[key] = write(one);
    return object;
  } else {
    json::array array;
    for (const auto& one : value) array.push_back(write(one));
    return array;
  }
}

template <typename T>
void read(const json::value& from, T& value) {
  if constexpr (Struct<T>) {
    const json::object& object = from.as_object();
    boost::mp11::mp_for_each<Members<T>>([&](auto member) {
      if (const json::value* found = find(object, member.name)) read(*found, value.*member.pointer);
    });
  } else if constexpr (std::is_enum_v<T>) {
    bool is_known = false;
    boost::mp11::mp_for_each<boost::describe::describe_enumerators<T>>([&](auto one) {
      if (from.as_string() != name_of_enumerator(one.name)) return;
      value = one.value;
      is_known = true;
    });
    if (!is_known) throw std::invalid_argument(json::serialize(from) + " is not known");
  } else if constexpr (std::is_same_v<T, model::Lsn>) {
    value = model::parse_lsn(from.as_string()).value_or(model::Lsn());
  } else if constexpr (std::is_same_v<T, bool>) {
    value = from.as_bool();
  } else if constexpr (std::is_arithmetic_v<T>) {
    value = from.to_number<T>();
  } else if constexpr (std::is_same_v<T, std::string>) {
    value = from.as_string();
  } else if constexpr (std::is_same_v<T, json::object>) {
    value = from.as_object();
  } else if constexpr (requires { value.has_value(); }) {
    read(from, value.emplace());
  } else if constexpr (requires { typename T::mapped_type; }) {
    for (const auto& entry : from.as_object()) read(entry.value(), value[entry.key()]);
  } else {
    for (const json::value& one : from.as_array()) read(one, value.emplace_back());
  }
}

}  // namespace codec

template <typename T>
json::object encode(const T& value) {
  return codec::write(value).as_object();
}

// What is missing keeps its default, and what is not known is passed over. Throws Failed for a value of another type.
template <typename T>
T decode(const json::object& object) {
  T value{};
  try {
    codec::read(object, value);
  } catch (const std::exception& error) {
    throw Failed(std::string("a document is not as this version writes it: ") + error.what());
  }
  return value;
}

template <typename Enum>
std::string name_of(Enum value) {
  return codec::name_of_enumerator(boost::describe::enum_to_string(value, "k"));
}

}  // namespace matriarch::operations
