// The standbys of the side that a cut closes. One that lacks the closing would let applications in after a failover,
// and a session on one outlasts its promotion.
#pragma once

#include <future>

#include "operations/steps/import/sides.hpp"

namespace matriarch::operations::importing {

// Empty if we can see how far each standby of that server has come.
std::string why_standbys_are_hidden(const Sides& sides, Session& server);
// Sends a commit. Empty if each standby of the open side replays it as quickly as it will have to at the cut.
std::string why_standbys_would_be_late(Sides& sides);

class Standbys {
 public:
  // Begins to log in to those whose address we know.
  explicit Standbys(Sides& sides);
  // Until all have replayed that position, for 2 s at most. Returns the sessions on them.
  std::vector<std::unique_ptr<Session>> await_replay(const std::string& position);

 private:
  Sides& sides_;
  std::vector<std::future<std::unique_ptr<Session>>> logins_;
};

}  // namespace matriarch::operations::importing
