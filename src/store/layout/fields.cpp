#include "store/layout/fields.hpp"

#include <charconv>

namespace matriarch::store::layout {

std::optional<std::uint64_t> decimal(std::string_view text) {
  text = trimmed(text);
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (text.empty() || error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return number;
}

std::optional<std::uint64_t> natural(const boost::json::value& value) {
  if (value.is_uint64()) return value.get_uint64();
  if (value.is_int64() && value.get_int64() >= 0) return static_cast<std::uint64_t>(value.get_int64());
  return std::nullopt;
}

std::optional<std::uint64_t> natural_or_text(const boost::json::value& value) {
  return value.is_string() ? decimal(value.get_string()) : natural(value);
}

}  // namespace matriarch::store::layout
