#include "ctl/showing/text_width.hpp"

#include "model/utf8.hpp"

namespace matriarch::ctl {

std::size_t text_width(std::string_view text) {
  std::size_t width = 0;
  while (!text.empty()) {
    const model::Character next = model::first_character(text);
    width += next.columns();
    text.remove_prefix(next.size);
  }
  return width;
}

std::string pad(std::string_view text, std::size_t width, bool to_the_right) {
  const std::size_t taken = text_width(text);
  const std::string blanks(width > taken ? width - taken : 0, ' ');
  return to_the_right ? blanks + std::string(text) : std::string(text) + blanks;
}

std::string_view cut(std::string_view text, std::size_t width) {
  std::size_t bytes = 0, columns = 0;
  while (bytes < text.size()) {
    const model::Character next = model::first_character(text.substr(bytes));
    if (columns + next.columns() > width) break;
    bytes += next.size;
    columns += next.columns();
  }
  return text.substr(0, bytes);
}

}  // namespace matriarch::ctl
