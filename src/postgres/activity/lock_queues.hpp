// Who blocks whom, and what frees them. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "model/activity.hpp"

namespace matriarch::postgres {

// A pid; for a prepared transaction, its transaction id with a minus.
using SessionKey = std::int64_t;

// One look at a server. Its texts are raw bytes, in the encodings of their databases.
struct SeenSessions {
  std::map<SessionKey, model::SessionActivity> all;
  std::map<SessionKey, std::vector<SessionKey>> blockers;  // of each that has a `lock`
};

// Every waiting session is in exactly one of them. The one with the most comes first.
std::vector<model::LockQueue> lock_queues_in(const SeenSessions& seen);

// Has a row for each of these that it signals. It passes over whoever has begun another transaction since he was seen,
// or waits for a synchronous standby by now. It never cancels: a cancelled wait for a standby reports COMMIT.
// REQUIRES: each may be ended.
std::string statement_that_ends(std::span<const model::SessionActivity> sessions);

// What an operator does about a holder of locks or of a snapshot.
model::NextStep step_against(const model::SessionActivity& holder);

}  // namespace matriarch::postgres
