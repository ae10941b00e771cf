// Text as characters.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace matriarch::model {

// A byte that begins no character of UTF-8 counts as one, with its value as the code point.
struct Character {
  std::uint32_t point = 0;
  std::size_t size = 1;  // in bytes
  bool is_valid = true;

  std::size_t columns() const;  // on a terminal
};

// REQUIRES: the text is not empty.
Character first_character(std::string_view text);

}  // namespace matriarch::model
