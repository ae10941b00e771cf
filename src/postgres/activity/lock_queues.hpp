// Which sessions block which, and how to unblock them. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "model/activity.hpp"

namespace matriarch::postgres {

// A pid; for a prepared transaction, its negated transaction id.
using SessionKey = std::int64_t;

// One sample of a server's sessions. Its texts are raw bytes, in the encodings of their databases.
struct SeenSessions {
  std::map<SessionKey, model::SessionActivity> all;
  std::map<SessionKey, std::vector<SessionKey>> blockers;  // for each session that has a `lock`
};

// Every waiting session is in exactly one queue. The queue with the most waiting sessions comes first.
std::vector<model::LockQueue> lock_queues_in(const SeenSessions& seen);

// The statement returns a row for each session that it signals. It skips a session that has begun another transaction
// since the sample, or that now waits for a synchronous standby. It never cancels, because a cancelled wait for a
// standby reports COMMIT.
// REQUIRES: each session may be ended.
std::string statement_that_ends(std::span<const model::SessionActivity> sessions);

// What an operator does about a holder of locks or of a snapshot.
model::NextStep step_against(const model::SessionActivity& holder);

}  // namespace matriarch::postgres
