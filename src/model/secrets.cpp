#include "model/secrets.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "model/letter_case.hpp"

namespace matriarch::model {
namespace {

constexpr std::string_view kSecretMask = "***";
constexpr std::array<std::string_view, 17> kSecretEndings{
    ".pwd",    ".salt",  "password", "passwd", "passphrase", "_pwd", "_pass",  "-pass",     ".pass",
    "sshpass", "secret", "secrets",  "token",  "_key",       "-key", "apikey", "accountkey"};

bool is_in_a_name(char c) {
  return (lower(c) >= 'a' && lower(c) <= 'z') || (c >= '0' && c <= '9') || c == '_' || c == '-';
}

std::string_view up_to_blank(std::string_view text) {
  return text.substr(0, text.find_first_of(" \t\n"));
}

std::size_t leading_blanks(std::string_view text) {
  return std::min(text.find_first_not_of(" \t"), text.size());
}

// Where a secret begins in what follows a name; npos: there is none.
std::size_t secret_behind(std::string_view previous, std::string_view name, std::string_view rest) {
  const std::size_t gap = leading_blanks(rest);
  const bool is_assigned = rest.substr(gap).starts_with('=');
  // In pg_hba.conf, an OAuth validator defines its own options: validator.NAME=VALUE.
  if (is_assigned && (names_a_secret(name) || previous == "validator"))
    return gap + 1 + leading_blanks(rest.substr(gap + 1));
  if (name == "sshpass" && rest.substr(gap).starts_with("-p")) return gap + 2 + leading_blanks(rest.substr(gap + 2));
  if (gap == 0) return std::string_view::npos;
  const bool is_option = name.starts_with('-') && !name.starts_with("--no-") && names_a_secret(name);
  const bool is_login = (name == "-u" || name == "--user") && up_to_blank(rest.substr(gap)).contains(':');
  const bool is_header = equal_without_case(previous, "authorization") && (name == "Bearer" || name == "Basic");
  return is_option || is_login || is_header ? gap : std::string_view::npos;
}

// The length of the value that `rest` begins with. A value that is already masked keeps the text that follows it.
std::size_t secret_length(std::string_view rest, bool is_in_quotes) {
  if (rest.starts_with(kSecretMask) && rest.substr(kSecretMask.size(), 1).find_first_of(" \"\\") == 0)
    return kSecretMask.size();
  const std::string_view word = up_to_blank(rest);
  const bool may_go_on = is_in_quotes || word.find_first_of("\"'\\,(`") != std::string_view::npos;
  return may_go_on ? std::min(rest.find('\n'), rest.size()) : word.size();
}

std::string without_named_secrets(std::string_view rest) {
  std::string shown;
  const auto pass = [&](std::size_t size) {
    const std::string_view passed = rest.substr(0, size);
    shown += passed;
    rest.remove_prefix(size);
    return passed;
  };
  for (std::string_view previous; !rest.empty();) {
    pass(static_cast<std::size_t>(std::ranges::find_if(rest, is_in_a_name) - rest.begin()));
    const bool is_in_quotes = shown.ends_with('"') || shown.ends_with('\'');
    const auto name = pass(static_cast<std::size_t>(std::ranges::find_if_not(rest, is_in_a_name) - rest.begin()));
    const std::size_t begins = secret_behind(std::exchange(previous, name), name, rest);
    if (begins >= rest.size()) continue;
    pass(begins);
    rest.remove_prefix(secret_length(rest, is_in_quotes));
    shown += kSecretMask;
  }
  return shown;
}

// Masks up to the last @, because people do not encode that character in their passwords.
std::string without_url_logins(std::string_view rest) {
  std::string shown;
  for (auto scheme = rest.find("://"); scheme != std::string_view::npos; scheme = rest.find("://")) {
    shown += rest.substr(0, scheme + 3);
    const std::string_view url = up_to_blank(rest.substr(scheme + 3));
    const std::size_t login = url.rfind('@');
    if (login != std::string_view::npos) shown += kSecretMask;
    shown += url.substr(login == std::string_view::npos ? 0 : login);
    rest.remove_prefix(scheme + 3 + url.size());
  }
  return shown.append(rest);
}

void mask_strings(boost::json::value& value) {
  if (auto* text = value.if_string()) *text = without_secrets(*text);
  if (auto* list = value.if_array()) std::ranges::for_each(*list, mask_strings);
  if (auto* object = value.if_object()) *object = without_secrets_in(std::move(*object));
}

}  // namespace

bool names_a_secret(std::string_view name) {
  return std::ranges::any_of(kSecretEndings, [&](std::string_view ending) {
    return name.size() >= ending.size() && equal_without_case(name.substr(name.size() - ending.size()), ending);
  });
}

std::string without_secrets(std::string_view text) {
  return without_url_logins(without_named_secrets(text));
}

bool has_secrets(const boost::json::object& options) {
  return std::ranges::any_of(options, [](const auto& option) { return names_a_secret(option.key()); }) ||
         without_secrets_in(options) != options;
}

boost::json::object without_secrets_in(boost::json::object document) {
  for (auto& member : document) mask_strings(member.value());
  return document;
}

}  // namespace matriarch::model
