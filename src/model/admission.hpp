// Which clients a router admits. The server sees only the router's address, so the router has to apply pg_hba to the
// client's address. If the router cannot tell whether a line matches a client, it rejects that client. Pure.
#pragma once

#include <map>
#include <set>

#include "model/hba_rules.hpp"

namespace matriarch::model {

// Addresses as HbaRule::network has them.
using Network = std::string;
// Parses an address, with or without a prefix length. Bits beyond the prefix are dropped, as PostgreSQL does.
std::optional<Network> parse_network(const std::string& text);
std::string network_text(const Network& network);  // "10.0.0.0/24"

// A line that a router can enforce as it stands. The first matching line decides; without one, the client is rejected.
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
  std::vector<Network> own;    // the server checks these itself
  std::vector<Network> named;  // listed by an operator; admitted unless a line for their addresses rejects them
  // By host name. "samehost" and "samenet" have the addresses that are known to match them.
  std::map<std::string, std::vector<Network>> addresses = {};
};

struct Admission {
  std::vector<AdmissionRule> rules;
  std::vector<std::string> widened = {};  // hosts without known addresses, whose lines now reject every address
};
// REQUIRES: groups, regular expressions and samerole are expanded.
Admission admission_by(const std::vector<HbaRule>& rules, const Surroundings& surroundings);
// The names that Surroundings::addresses should have.
std::set<std::string> host_names_in(const std::vector<HbaRule>& rules);

// Whether this line admits a client with a password. A pooler has no other way to authenticate a client.
bool takes_password(const HbaRule& rule);
// Whether DNS cannot tell which addresses the line matches, as for ".example.org" or "samenet".
bool has_unknown_addresses(const HbaRule& rule);
// Whether the line matches every user and database.
bool is_for_everybody(const HbaRule& rule);

// For a proxy, which sees neither user nor database: lines that admit each address from which any client is admitted.
// Members and poolers do not connect through a proxy, so a line that is only for replication, for `member_users` or for
// poolers admits no address.
HbaLines lines_for_proxy(const std::vector<HbaRule>& rules, const std::set<std::string>& member_users = {});
// Whether this names the role of a PgBouncer, or the group of those roles.
bool names_poolers(const HbaWord& user);

}  // namespace matriarch::model
