// Turns a sample of the sessions into the document behind `top`, and into the findings of `status`. Pure.
#pragma once

#include <array>

#include "model/time.hpp"
#include "postgres/activity/lock_queues.hpp"
#include "postgres/rehearsal/trial.hpp"

namespace matriarch::postgres {

// For an admin. All its texts are valid UTF-8 without control characters, except for the newlines in a query.
model::Activity activity_of(const SeenSessions& seen, model::ConnectionUse limits);

inline constexpr std::array kChecksOfSessions{"lock_queue", "old_transaction"};

// The durations after which these become findings. 0: never.
struct SessionPatience {
  model::Milliseconds lock_queue, old_transaction;
};

// Whether a finding is possible, judging by the numbers that the census has anyway.
bool may_have_findings(const model::ServerLoad& load, SessionPatience patience);
// Anybody may read the findings, so they quote no query.
Probed judge_sessions(SeenSessions seen, SessionPatience patience);

}  // namespace matriarch::postgres
