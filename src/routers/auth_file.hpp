// PgBouncer's auth_file: the database's users, and PgBouncer's own two users. Pure.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace matriarch::routers {

using Passwords = std::map<std::string, std::string>;  // hashes, by user

// Empty for a name or password that the file cannot hold.
std::string line_of_users(const std::string& name, const std::string& password);

struct PoolerLogin {
  std::string name, password;
};
// PgBouncer's own two users, from lines that line_of_users has written: its role on the server, and its console user.
struct OwnLogins {
  PoolerLogin role, console;
};
OwnLogins own_logins_in(const std::string& lines);

// Before 1.26.2, PgBouncer keeps a user who is removed from the file, with an empty password, and SCRAM accepts that
// (CVE-2026-145680). The md5 lines of pgbouncer_hba() start no SCRAM for such a user, but a client may have begun to
// authenticate earlier. So a removed user first gets an MD5 hash that nobody knows, until all those attempts have timed
// out.
class AuthFile {
 public:
  using Moment = std::chrono::steady_clock::time_point;
  static constexpr std::chrono::minutes kKeepsRemovedUsers{10};  // client_login_timeout is one minute

  // `text`: the content of the existing file. `secret`: random, and at least 16 bytes long.
  AuthFile(const std::string& text, const std::string& secret);

  void take(Passwords users, Moment now);
  // PgBouncer has loaded the present text.
  void note_loaded(Moment now);

  std::string text(const OwnLogins& own) const;
  const std::set<std::string>& md5_users() const { return md5_users_; }

 private:
  std::string unknown_hash_;
  Passwords users_;
  std::set<std::string> md5_users_;
  std::map<std::string, std::optional<Moment>> removed_;  // with the time at which PgBouncer loaded the removal
};

}  // namespace matriarch::routers
