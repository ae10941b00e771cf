// Estimates how long a standby needs to replay the WAL that it has received.
//
// The rate is measured only while replay has work and nothing blocks it. So a recovery conflict, a pause and
// recovery_min_apply_delay, all of which a promotion ends, count only through the backlog that they cause.
#pragma once

#include <deque>

#include "model/postgres.hpp"

namespace matriarch::postgres {

class ReplayRate {
 public:
  // After each status query. `awaits_wal`: the startup process sleeps, as it does before an unfinished record.
  model::Milliseconds estimate(const model::PostgresNode& node, bool awaits_wal);

 private:
  struct Sample {
    model::Instant at;
    model::Lsn replayed, received;
  };
  void measure(const Sample& now);

  std::deque<Sample> samples_;  // since replay was last idle or held up
  model::Instant busy_since_{}, measured_at_{};
  model::Milliseconds window_{0};  // of the last measurement; 0: there is none
  std::uint64_t replayed_in_window_ = 0;
};

}  // namespace matriarch::postgres
