#include "model/shell_word.hpp"

#include <algorithm>
#include <boost/algorithm/string/replace.hpp>
#include <cctype>

namespace matriarch::model {

std::string shell_word(std::string_view text) {
  const auto is_plain_in_a_shell = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || std::string_view("/._-:=,@+%").contains(c);
  };
  return !text.empty() && std::ranges::all_of(text, is_plain_in_a_shell) ? std::string(text) : quoted_shell_word(text);
}

std::string quoted_shell_word(std::string_view text) {
  return "'" + boost::replace_all_copy(std::string(text), "'", R"('\'')") + "'";
}

}  // namespace matriarch::model
