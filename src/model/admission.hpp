// Whom a router admits. The server sees only the router's address, so the router has to apply pg_hba to the client's.
// Where it cannot tell whether a line means a client, it keeps that client out. Pure.
#pragma once

#include <map>
#include <set>

#include "model/hba_rules.hpp"

namespace matriarch::model {

// Addresses as HbaRule::network has them.
using Network = std::string;
// An address, with or without the length of a prefix. Bits beyond the prefix are dropped, as PostgreSQL does.
std::optional<Network> parse_network(const std::string& text);
std::string network_text(const Network& network);  // "10.0.0.0/24"

// A line that a router can follow as it stands. The first that matches decides; if none does, the client stays out.
struct AdmissionRule {
  std::string type;  // host, hostssl or hostnossl
  HbaField databases, users;
  Network network;
  std::string method;  // md5, scram-sha-256 or reject
  bool admits() const { return method != "reject"; }
  bool operator==(const AdmissionRule&) const = default;
};

// What only the router's host knows.
struct Surroundings {
  std::vector<Network> own;    // the server judges these itself
  std::vector<Network> named;  // by an operator. They get in unless a line for their addresses keeps them out
  // By a host's name. Under "samehost" and "samenet": those that are known to be among them.
  std::map<std::string, std::vector<Network>> addresses = {};
};

struct Admission {
  std::vector<AdmissionRule> rules;
  std::vector<std::string> widened = {};  // hosts without known addresses, whose lines now keep out every address
};
// REQUIRES: groups, regular expressions and samerole are expanded.
Admission admission_by(const std::vector<HbaRule>& rules, const Surroundings& surroundings);
// The names that Surroundings::addresses should have.
std::set<std::string> host_names_in(const std::vector<HbaRule>& rules);

// Whether a password can get a client in by this line. A pooler has no other way to know a client.
bool takes_password(const HbaRule& rule);
// No name server tells which addresses the line means, as for ".example.org" or "samenet".
bool has_unknown_addresses(const HbaRule& rule);
// It is for every user and database.
bool is_for_everybody(const HbaRule& rule);

// For a proxy, which sees neither user nor database: lines that admit each address from which anybody gets in.
// Members and poolers come by no proxy, so a line for replication, for `member_users` or for poolers alone opens none.
HbaLines lines_for_proxy(const std::vector<HbaRule>& rules, const std::set<std::string>& member_users = {});
// The role of a PgBouncer, or their group.
bool names_poolers(const HbaWord& user);

}  // namespace matriarch::model
