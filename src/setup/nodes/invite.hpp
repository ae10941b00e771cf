// Join tokens for other hosts. Every function throws Failure.
#pragma once

#include <string>

#include "setup/nodes/new_node.hpp"

namespace matriarch::setup {

struct Invited {
  std::string address, token;
  bool is_second_site = false;
  std::string command() const {
    return token.empty()
               ? ""
               : fmt::format("matriarch join {} --token {}{}", address, token, is_second_site ? " --second-site" : "");
  }
};

// The leader.
model::Member inviting_member(Client& client);
Invited ask_for_token(Client& client);
// Prints the commands for the other hosts, and returns them. REQUIRES: the node is the leader.
boost::json::array invite_others(Client& client, NewNode& node);
// What a new `member` means for the applications' connection strings.
std::string strings_to_print_again(const Client& client, std::string_view member);

}  // namespace matriarch::setup
