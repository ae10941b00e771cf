// The end of `migrate finish`: a cluster whose API nothing guards gets a login.
//
// A member that demanded it early would refuse the failsafe rounds of a primary that lacks it. So the dynamic
// configuration makes it optional first, then every agent writes it into its file, and only then is it demanded. This
// host's file is the first, so a command that is repeated here goes on with the same password.
#pragma once

#include <string>

#include "client/turn.hpp"
#include "setup/vocabulary.hpp"

namespace matriarch::setup {

class FirstLogin : client::HostTurn {
 public:
  // REQUIRES: the client has the settings of this host's node.
  FirstLogin(Client& client, client::Requests& requests, std::string cluster, model::Milliseconds patience);

  // Whether the cluster needs a login, and every member can take it now. Says why one cannot.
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
