// The last step of `migrate finish`: enables authentication in a cluster whose API is unprotected.
//
// A member that required the credentials too early would refuse the failsafe requests of a primary that lacks them. So
// the dynamic configuration first makes them optional, then every agent writes them to its file, and only then are they
// required. This host's file is written first, so repeating the command here continues with the same password.
#pragma once

#include <string>

#include "client/turn.hpp"
#include "setup/vocabulary.hpp"

namespace matriarch::setup {

class FirstLogin : client::HostTurn {
 public:
  // REQUIRES: the client has the settings of this host's node.
  FirstLogin(Client& client, client::Requests& requests, std::string cluster, model::Milliseconds patience);

  // Whether the cluster needs credentials and every member can accept them now. Warns about members that cannot.
  bool is_due();
  // Throws Failure. REQUIRES: is_due(), and it is this host's turn.
  void give();

 private:
  CallResult ask(const MemberFacts& member, bool only_looks);
  std::string why_not_everywhere(const Facts& facts, bool only_looks, const char* wanted);
  std::string make_optional(const Facts& facts, bool is_optional);

  model::Credentials login_;
  model::Milliseconds patience_;
};

}  // namespace matriarch::setup
