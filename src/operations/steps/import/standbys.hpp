// The standbys of the side that a cutover closes. A standby that has not replayed the REVOKE would admit applications
// after a failover, and a session on a standby survives its promotion.
#pragma once

#include <future>

#include "operations/steps/import/sides.hpp"

namespace matriarch::operations::importing {

// Empty if we can see the replay position of each standby of the server.
std::string why_standbys_are_hidden(const Sides& sides, Session& server);
// Sends a commit. Empty if each standby of the writable side replays it as quickly as it will have to during the
// cutover.
std::string why_standbys_would_be_late(Sides& sides);

class Standbys {
 public:
  // Starts connecting to the standbys whose address we know.
  explicit Standbys(Sides& sides);
  // Waits up to 2 s until all standbys have replayed the position. Returns our sessions on them.
  std::vector<std::unique_ptr<Session>> await_replay(const std::string& position);

 private:
  Sides& sides_;
  std::vector<std::future<std::unique_ptr<Session>>> logins_;
};

}  // namespace matriarch::operations::importing
