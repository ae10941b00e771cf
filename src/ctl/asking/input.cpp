#include "ctl/asking/input.hpp"

#include <fmt/format.h>

#include <array>
#include <system_error>

#include "ctl/failure.hpp"
#include "system/file.hpp"

namespace matriarch::ctl {
namespace {

Failure input_too_long(std::string_view name, std::size_t most) {
  return Failure{fmt::format("{} exceeds this command's input limit of {} MiB. Check that it is the right file", name,
                             most >> 20)};
}

}  // namespace

std::string read_input_file(const std::string& path, std::size_t most) {
  auto text = system::read_file(path, most);
  if (text) return std::move(*text);
  if (text.error().code == EFBIG) throw input_too_long(path, most);
  throw Failure{fmt::format("cannot read {}: {}", path, std::generic_category().message(text.error().code))};
}

std::string read_input(const std::string& path, std::istream& in, std::size_t most) {
  if (path != "-") return read_input_file(path, most);
  std::string text;
  std::array<char, 16u << 10> piece{};
  while (in.read(piece.data(), piece.size()).gcount() > 0) {
    text.append(piece.data(), static_cast<std::size_t>(in.gcount()));
    if (text.size() > most) throw input_too_long("standard input", most);
  }
  if (in.bad()) throw Failure{"cannot read standard input"};
  return text;
}

std::string read_password(const std::string& path, std::istream& in) {
  std::string password = read_input(path, in, 4096);
  if (password.starts_with("\xEF\xBB\xBF")) password.erase(0, 3);
  return password.erase(password.find_last_not_of("\r\n") + 1);
}

}  // namespace matriarch::ctl
