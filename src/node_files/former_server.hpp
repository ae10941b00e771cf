// What is kept of a server that ran on this host before it became the first node of a cluster.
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
  std::map<std::string, std::string> parameters;  // set server-wide, plus listen_addresses and password_encryption
  std::vector<std::string> hba, ident;            // entries of pg_hba.conf and pg_ident.conf
  std::vector<std::string> tablespaces;           // directories
  boost::json::object slots;                      // in the format of the key `slots`
  std::vector<std::string> unlogged = {};         // tables that may have rows, and sequences, as "DATABASE: NAME"
  std::vector<std::string> locales = {};          // of its databases, except those that every host has
};

// Adapts `configuration`, which is that of a cluster's first node, to the server. The agents get their own roles, which
// no existing client or standby can be using. The error names what would stop working.
Result<boost::json::object> taking_over(boost::json::object configuration, const FormerServer& server);

// What changes for the server, one sentence for each change.
std::vector<std::string> changes_for(const FormerServer& server);

// A file in a new node's consensus directory. While it exists, the node may found a single-node cluster although its
// data directory is not empty. The file disappears with the directory, so a node that has lost its store does not found
// a second cluster.
std::string founding_permit(const std::string& store_directory);

}  // namespace matriarch::node_files
