#include "model/utf8.hpp"

#include <utf8proc.h>

namespace matriarch::model {

std::size_t Character::columns() const {
  if (!is_valid || point < 0x80) return 1;
  return static_cast<std::size_t>(utf8proc_charwidth(static_cast<utf8proc_int32_t>(point)));
}

Character first_character(std::string_view text) {
  const auto* bytes = reinterpret_cast<const utf8proc_uint8_t*>(text.data());
  utf8proc_int32_t point = 0;
  const auto size = utf8proc_iterate(bytes, std::ssize(text), &point);
  if (size < 0) return {.point = *bytes, .is_valid = false};
  return {.point = static_cast<std::uint32_t>(point), .size = static_cast<std::size_t>(size)};
}

}  // namespace matriarch::model
