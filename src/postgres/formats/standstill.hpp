// Whether a standby's replay has stalled. One record may take minutes, so the replay position alone does not tell.
#pragma once

#include <cstdint>

#include "model/postgres.hpp"

namespace matriarch::postgres {

class Standstill {
 public:
  static constexpr model::Milliseconds kToldAfter{10'000};

  // Called after each status query. True: replay has work and has not advanced, so note_work() is due.
  bool look(const model::PostgresNode& node);
  // `work`: a count that changes whenever the startup process reads or writes.
  void note_work(const model::PostgresNode& node, std::uint64_t work);

  model::Instant worked_at() const { return worked_at_; }
  // More WAL must have arrived since: the last record may be incomplete, and then replay is right to wait.
  bool stands(const model::PostgresNode& node) const;

 private:
  void begin_anew(const model::PostgresNode& node);

  model::Lsn replayed_, received_;
  model::Instant worked_at_{}, counted_at_{};
  std::uint64_t work_ = 0;
};

}  // namespace matriarch::postgres
