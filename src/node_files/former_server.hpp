// A server that ran on this host before its cluster was made: what of it stays.
#pragma once

#include <boost/json.hpp>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "node_files/certificates.hpp"

namespace matriarch::node_files {

struct FormerServer {
  bool is_standby = false;
  std::uint16_t port = 0;
  std::map<std::string, std::string> parameters;  // set for the whole server, and listen_addresses, password_encryption
  std::vector<std::string> hba, ident;            // entries of pg_hba.conf and pg_ident.conf
  std::vector<std::string> tablespaces;           // directories
  boost::json::object slots;                      // as the key `slots` has them
  std::vector<std::string> unlogged = {};         // tables that may have rows, and sequences, as "DATABASE: NAME"
  std::vector<std::string> locales = {};          // of its databases, unless every host has them
};

// `configuration` is that of a cluster's first node. The agents get users of their own there, which no client or
// standby of before can have. The error names what would not work any more.
Result<boost::json::object> taking_over(boost::json::object configuration, const FormerServer& server);

// What is different afterwards, a sentence each.
std::vector<std::string> changes_for(const FormerServer& server);

// A file in the directory of a new node's store: while it is there, a cluster of one may be founded although there are
// data already. It is lost with the directory, so that a node which lost its store founds no second cluster.
std::string founding_permit(const std::string& store_directory);

}  // namespace matriarch::node_files
