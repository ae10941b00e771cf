// PgBouncer's auth_file: the users of the database, and its own two logins. Pure.
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace matriarch::routers {

using Passwords = std::map<std::string, std::string>;  // hashes, by user

// Empty for what cannot stand in that file.
std::string line_of_users(const std::string& name, const std::string& password);

struct PoolerLogin {
  std::string name, password;
};
// PgBouncer's own two, from the lines that line_of_users has written: its role in the server, and its console's user.
struct OwnLogins {
  PoolerLogin role, console;
};
OwnLogins own_logins_in(const std::string& lines);

// Before 1.26.2, PgBouncer keeps a user who leaves the file, with an empty password, and SCRAM accepts that
// (CVE-2026-145680). The md5 lines of pgbouncer_hba() start no SCRAM for such a user, but a client may have begun its
// login earlier. So a removed user first gets an MD5 hash that nobody knows, until all those logins have timed out.
class AuthFile {
 public:
  using Moment = std::chrono::steady_clock::time_point;
  static constexpr std::chrono::minutes kKeepsRemovedUsers{10};  // client_login_timeout is one minute

  // `text`: of the file that is there. `secret`: random, and at least 16 bytes long.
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
  std::map<std::string, std::optional<Moment>> removed_;  // since when PgBouncer knows that
};

}  // namespace matriarch::routers
