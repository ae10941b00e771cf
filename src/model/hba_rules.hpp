// pg_hba.conf as PostgreSQL reads it (its manual, "The pg_hba.conf File"), and what it would say to a login. The server
// can judge only the file that is in place, and no login that is not made. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace matriarch::model {

using HbaLines = std::vector<std::string>;

struct HbaWord {
  std::string text;
  bool is_quoted = false;  // then it is no keyword
  bool operator==(const HbaWord&) const = default;
};
using HbaField = std::vector<HbaWord>;  // a comma list

struct HbaRule {
  std::size_t at = 0;  // among the lines, from 0
  std::string text;
  std::vector<HbaField> fields;
  std::string mistake;  // why PostgreSQL would refuse the whole file; empty: none
  std::string type, method;
  HbaField databases, users;
  HbaWord host;                        // a keyword or name
  std::optional<std::string> network;  // instead of it: "4" or "6", then the bits of the prefix
  std::vector<std::string> options;
};

// `version` of the server, as 150004; 0: the newest.
std::vector<HbaRule> parse_hba(const HbaLines& lines, int version = 0);

// Whatever `later` matches, `earlier` has matched before.
bool shadows(const HbaRule& earlier, const HbaRule& later);

struct HbaLogin {
  std::string user;
  std::string database;  // empty: physical replication
  std::string address;   // "local": a Unix socket; empty: not known
  std::string system_user;
  bool may_use_tls = false, may_be_plain = true;
  bool has_password = true, has_md5_verifier = false, has_certificate = false, is_from_same_host = false;
  std::optional<std::vector<std::string>> groups = {};  // all that the user is a member of; nothing: not known
};

struct HbaVerdict {
  enum Kind { kAdmitted, kUnsure, kRefused };  // unsure: it depends on name servers, groups, other files or services
  Kind kind = kAdmitted;
  std::string why;
  bool operator==(const HbaVerdict&) const = default;
};
HbaVerdict judge_login(const std::vector<HbaRule>& rules, const HbaLogin& login);

struct TrustingLine {
  HbaRule rule;
  bool is_certain = true;  // else it names a host, which may be another
};
// The lines that let somebody in without a secret who comes as `origin` does. Its user and database do not count.
std::vector<TrustingLine> lines_that_trust(const std::vector<HbaRule>& rules, const HbaLogin& origin);

// However they are written.
bool say_the_same(const HbaRule& one, const HbaRule& other);

}  // namespace matriarch::model
