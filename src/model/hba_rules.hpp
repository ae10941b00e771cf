// Parses pg_hba.conf as PostgreSQL does (its manual, "The pg_hba.conf File"), and predicts the outcome of a connection
// attempt. The server can check only the file that is in place, and only attempts that are made. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace matriarch::model {

using HbaLines = std::vector<std::string>;

struct HbaWord {
  std::string text;
  bool is_quoted = false;  // a quoted word is not a keyword
  bool operator==(const HbaWord&) const = default;
};
using HbaField = std::vector<HbaWord>;  // a comma list

struct HbaRule {
  std::size_t at = 0;  // its index among the lines, from 0
  std::string text;
  std::vector<HbaField> fields;
  std::string mistake;  // why PostgreSQL would refuse the whole file; empty: none
  std::string type, method;
  HbaField databases, users;
  HbaWord host;                        // a keyword or name
  std::optional<std::string> network;  // instead of `host`: "4" or "6", then the bits of the prefix
  std::vector<std::string> options;
};

// `version` of the server, as 150004; 0: the newest.
std::vector<HbaRule> parse_hba(const HbaLines& lines, int version = 0);

// Whether `earlier` matches everything that `later` matches.
bool shadows(const HbaRule& earlier, const HbaRule& later);

struct HbaLogin {
  std::string user;
  std::string database;  // empty: physical replication
  std::string address;   // "local": a Unix socket; empty: not known
  std::string system_user;
  bool may_use_tls = false, may_be_plain = true;
  bool has_password = true, has_md5_verifier = false, has_certificate = false, is_from_same_host = false;
  std::optional<std::vector<std::string>> groups = {};  // the user's role memberships; nothing: not known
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
  bool is_certain = true;  // false: the line names a host, which may be another one
};
// The lines that admit a client from `origin` without a secret. The user and database of `origin` are ignored.
std::vector<TrustingLine> lines_that_trust(const std::vector<HbaRule>& rules, const HbaLogin& origin);

// Whether two rules are equivalent, however they are written.
bool say_the_same(const HbaRule& one, const HbaRule& other);

}  // namespace matriarch::model
