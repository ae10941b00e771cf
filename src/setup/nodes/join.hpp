// This host becomes a node of the cluster that gave a token.
#pragma once

#include <optional>
#include <string>

#include "node_files/invitation.hpp"
#include "setup/nodes/new_node.hpp"

namespace matriarch::setup {

struct JoinOptions {
  std::string member;  // the address of the node that is asked
  node_files::Invitation invitation;
  NodeOptions node;
  node_files::Place place;
  std::optional<std::string> replaces;  // a lost member; empty: the one of this node's name
  bool is_witness = false, is_second_site = false, is_read_only = false;
  bool accepts_differences = false;  // this host may lack what the members have
};

// On a host that has its node already, it only compares that with the options. Returns the document for --json.
// Throws Failure.
boost::json::object join(Client& client, const JoinOptions& asked);

}  // namespace matriarch::setup
