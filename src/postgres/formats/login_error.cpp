#include "postgres/formats/login_error.hpp"

#include <algorithm>
#include <array>

#include "postgres/formats/text.hpp"

namespace matriarch::postgres {
namespace {

// "FATAL:  28P01: text", where the first word may be in any language.
std::string take_sqlstate_out(std::string& line) {
  constexpr std::size_t kLength = 5;
  const std::size_t label_end = line.find(":  ");
  if (label_end == std::string::npos) return {};
  const std::string code = line.substr(label_end + 3, kLength + 2);
  if (code.find_first_not_of("0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ") != kLength || !code.ends_with(": ")) return {};
  line.erase(label_end + 3, code.size());
  return code.substr(0, kLength);
}

std::string_view behind_first(std::string_view text, std::string_view mark) {
  const std::size_t at = text.find(mark);
  return at == std::string_view::npos ? text : text.substr(at + mark.size());
}

}  // namespace

LoginError read_login_error(std::string_view verbose_message) {
  LoginError error;
  for (const std::string_view verbose_line : lines_of(verbose_message)) {
    if (verbose_line.starts_with("LOCATION:  ")) continue;
    std::string line(verbose_line);
    const std::string code = take_sqlstate_out(line);
    if (!code.empty() && (error.sqlstate.empty() || error.sqlstate == kNotAuthorized)) error.sqlstate = code;
    error.what.append(line).push_back('\n');
  }
  error.what = one_line(error.what);
  return error;
}

bool tells_of_no_server(std::string_view message) {
  constexpr std::array kWords{"timed out", "timeout expired", "Connection refused", "No route to host", "unreachable"};
  return std::ranges::any_of(kWords, [&](const char* words) { return message.contains(words); });
}

std::string causes_in(std::string_view what) {
  std::string causes;
  for (std::string_view part : split(what, ';')) {
    part = trim(part);
    if (part.starts_with("Is the server running")) continue;
    if (part.starts_with("connection to server")) part = behind_first(behind_first(part, " failed: "), ":  ");
    if (!causes.contains(part)) causes.append(causes.empty() ? "" : "; ").append(part);
  }
  return causes;
}

}  // namespace matriarch::postgres
