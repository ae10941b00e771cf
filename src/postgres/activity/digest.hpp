// What is told of a look at the sessions: the document behind `top`, and the findings of `status`. Pure.
#pragma once

#include <array>

#include "model/time.hpp"
#include "postgres/activity/lock_queues.hpp"
#include "postgres/rehearsal/trial.hpp"

namespace matriarch::postgres {

// For an admin. All its texts are valid UTF-8 without control characters, but for the line ends of a query.
model::Activity activity_of(const SeenSessions& seen, model::ConnectionUse limits);

inline constexpr std::array kChecksOfSessions{"lock_queue", "old_transaction"};

// From when on these are findings. 0: never.
struct SessionPatience {
  model::Milliseconds lock_queue, old_transaction;
};

// Whether the numbers, which the census has anyway, leave room for a finding.
bool may_have_findings(const model::ServerLoad& load, SessionPatience patience);
// Anybody may read them, so they quote no query.
Probed judge_sessions(SeenSessions seen, SessionPatience patience);

}  // namespace matriarch::postgres
