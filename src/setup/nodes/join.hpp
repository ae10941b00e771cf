// Makes this host a node of the cluster that issued a token.
#pragma once

#include <optional>
#include <string>

#include "node_files/invitation.hpp"
#include "setup/nodes/new_node.hpp"

namespace matriarch::setup {

struct JoinOptions {
  std::string member;  // the address of the node to contact
  node_files::Invitation invitation;
  NodeOptions node;
  node_files::Place place;
  std::optional<std::string> replaces;  // a lost member; empty: the member with this node's name
  bool is_witness = false, is_second_site = false, is_read_only = false;
  bool accepts_differences = false;  // this host may lack what the members have
};

// If the host already has its node, only compares that node with the options. Returns the document for --json. Throws
// Failure.
boost::json::object join(Client& client, const JoinOptions& asked);

}  // namespace matriarch::setup
