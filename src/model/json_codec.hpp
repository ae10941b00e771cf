// Our own documents are described structs (BOOST_DESCRIBE_STRUCT), and this is how they become JSON and back.
//
// A member's name is its key, so it must stay in later versions. An optional without a value is not written. A struct
// with `static constexpr bool kOmitsDefaults = true` also leaves out each member that has its default.
#pragma once

#include <boost/describe.hpp>
#include <boost/json.hpp>
#include <boost/mp11.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "model/lsn.hpp"

namespace matriarch::model {
namespace codec {

namespace json = boost::json;

template <typename T>
using Members = boost::describe::describe_members<T, boost::describe::mod_public | boost::describe::mod_inherited>;
template <typename T>
concept Struct = boost::describe::has_describe_members<T>::value;
template <typename T>
concept Optional = requires(T value) { value.has_value(); };
template <typename T>
concept Map = requires { typename T::mapped_type; };

// kStartPrimary is "start-primary".
std::string name_of_enumerator(std::string_view identifier);
// Returns null also for a JSON null.
const json::value* find(const json::object& object, std::string_view key);

template <typename T>
json::value write(const T& value);

template <Struct T>
void write_members(const T& value, json::object& object) {
  boost::mp11::mp_for_each<Members<T>>([&](auto member) {
    if constexpr (requires { T::kOmitsDefaults; }) {
      static const T kDefaults{};
      if (value.*member.pointer == kDefaults.*member.pointer) return;
    }
    if (json::value written = write(value.*member.pointer); !written.is_null())
      object[member.name] = std::move(written);
  });
}

template <typename T>
json::value write(const T& value) {
  if constexpr (Struct<T>) {
    json::object object;
    write_members(value, object);
    return object;
  } else if constexpr (std::is_enum_v<T>) {
    return json::string(name_of_enumerator(boost::describe::enum_to_string(value, "k")));
  } else if constexpr (std::is_same_v<T, Lsn>) {
    return json::string(value.known() ? format_lsn(value) : "");
  } else if constexpr (std::is_arithmetic_v<T> || std::is_same_v<T, std::string> || std::is_same_v<T, json::object>) {
    return json::value(value);
  } else if constexpr (Optional<T>) {
    return value.has_value() ? write(value.value()) : json::value();
  } else if constexpr (Map<T>) {
    json::object object;
    for (const auto& [key, one] : value) object[key] = write(one);
    return object;
  } else {
    json::array array;
    for (const auto& one : value) array.push_back(write(one));
    return array;
  }
}

// Skips values of an unexpected type, and remembers the first such value.
class Reader {
 public:
  // False, and `value` stays as it is, if `from` itself does not fit.
  template <typename T>
  bool read(const json::value& from, T& value) {
    const bool fits = read_fitting(from, value);
    if (!fits && misfit_ == nullptr) misfit_ = &from;
    return fits;
  }

  template <Struct T>
  void read_members(const json::object& from, T& value) {
    boost::mp11::mp_for_each<Members<T>>([&](auto member) {
      if (const json::value* found = find(from, member.name)) read(*found, value.*member.pointer);
    });
  }

  const json::value* misfit() const { return misfit_; }

 private:
  template <typename T>
  bool read_fitting(const json::value& from, T& value) {
    if constexpr (Struct<T>) {
      if (from.is_object()) read_members(from.get_object(), value);
      return from.is_object();
    } else if constexpr (std::is_enum_v<T>) {
      bool is_known = false;
      boost::mp11::mp_for_each<boost::describe::describe_enumerators<T>>([&](auto one) {
        if (!from.is_string() || from.get_string() != name_of_enumerator(one.name)) return;
        value = one.value;
        is_known = true;
      });
      return is_known;
    } else if constexpr (std::is_same_v<T, Lsn>) {
      if (from.is_string()) value = parse_lsn(from.get_string()).value_or(Lsn());
      return from.is_string();
    } else if constexpr (std::is_arithmetic_v<T> || std::is_same_v<T, std::string>) {
      auto converted = json::try_value_to<T>(from);
      if (converted) value = std::move(*converted);
      return converted.has_value();
    } else if constexpr (std::is_same_v<T, json::object>) {
      if (from.is_object()) value = from.get_object();
      return from.is_object();
    } else if constexpr (Optional<T>) {
      typename T::value_type inner{};
      if (!read(from, inner)) return false;
      value = std::move(inner);
      return true;
    } else if constexpr (Map<T>) {
      if (!from.is_object()) return false;
      for (const auto& entry : from.get_object()) {
        if (typename T::mapped_type one{}; read(entry.value(), one)) value[entry.key()] = std::move(one);
      }
      return true;
    } else {
      if (!from.is_array()) return false;
      for (const json::value& entry : from.get_array()) {
        if (typename T::value_type one{}; read(entry, one)) value.insert(value.end(), std::move(one));
      }
      return true;
    }
  }

  const json::value* misfit_ = nullptr;
};

}  // namespace codec

template <typename T>
  requires codec::Struct<T> || codec::Map<T>
boost::json::object encode(const T& value) {
  return std::move(codec::write(value).get_object());
}

template <typename Enum>
  requires std::is_enum_v<Enum>
std::string name_of(Enum value) {
  return codec::name_of_enumerator(boost::describe::enum_to_string(value, "k"));
}

// Null for an empty text.
inline boost::json::value or_null(const std::string& text) {
  return text.empty() ? boost::json::value() : boost::json::value(text);
}

}  // namespace matriarch::model
