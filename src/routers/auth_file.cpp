#include "routers/auth_file.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/algorithm/hex.hpp>
#include <boost/algorithm/string/replace.hpp>
#include <vector>

#include "model/hba_rules.hpp"

namespace matriarch::routers {
namespace {

// Of two lines for one name the later one counts, so no database role can replace the users that follow this line.
constexpr std::string_view kOwnFollow = "; PgBouncer's own\n";

// The file quotes as pg_hba.conf does.
std::vector<PoolerLogin> logins_in(const std::string& lines) {
  std::vector<PoolerLogin> logins;
  for (const model::HbaRule& line : model::parse_hba({lines})) {
    if (line.fields.size() == 2) logins.push_back({line.fields[0][0].text, line.fields[1][0].text});
  }
  return logins;
}

}  // namespace

std::string line_of_users(const std::string& name, const std::string& password) {
  // Any user can store a longer hash, and PgBouncer stops reading at a line that is too long for it.
  constexpr std::size_t kLongestSecret = 450;
  if (name.empty() || password.size() > kLongestSecret ||
      std::ranges::any_of(name + password, [](unsigned char c) { return c < 0x20; }))
    return {};
  return fmt::format("\"{}\" \"{}\"\n", boost::replace_all_copy(name, "\"", "\"\""),
                     boost::replace_all_copy(password, "\"", "\"\""));
}

OwnLogins own_logins_in(const std::string& lines) {
  OwnLogins own;
  for (PoolerLogin& login : logins_in(lines)) (own.role.name.empty() ? own.role : own.console) = std::move(login);
  return own;
}

AuthFile::AuthFile(const std::string& text, const std::string& secret)
    : unknown_hash_("md5" + boost::algorithm::hex_lower(secret).substr(0, 32)) {
  const std::size_t end = text.rfind(kOwnFollow);
  Passwords users;
  for (PoolerLogin& login : logins_in(text.substr(0, end == std::string::npos ? 0 : end)))
    users[login.name] = std::move(login.password);
  take(std::move(users), {});
}

void AuthFile::take(Passwords users, Moment now) {
  std::erase_if(users, [](const auto& user) { return line_of_users(user.first, user.second).empty(); });
  for (const auto& [name, password] : users_) removed_.try_emplace(name);
  std::erase_if(removed_, [&](const auto& user) {
    return users.contains(user.first) || (user.second && now > *user.second + kKeepsRemovedUsers);
  });
  users_ = std::move(users);
  md5_users_.clear();
  for (const auto& [name, password] : users_) {
    if (password.starts_with("md5")) md5_users_.insert(name);
  }
}

void AuthFile::note_loaded(Moment now) {
  for (auto& [name, since] : removed_) since = since.value_or(now);
}

std::string AuthFile::text(const OwnLogins& own) const {
  std::string lines;
  for (const auto& [name, password] : users_) lines += line_of_users(name, password);
  for (const auto& [name, since] : removed_) lines += line_of_users(name, unknown_hash_);
  return fmt::format("{}{}{}{}", lines, kOwnFollow, line_of_users(own.role.name, own.role.password),
                     line_of_users(own.console.name, own.console.password));
}

}  // namespace matriarch::routers
