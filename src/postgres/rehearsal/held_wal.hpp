// What keeps WAL from being removed: the archiver, and slots.
#pragma once

#include <chrono>
#include <cstdint>

#include "postgres/formats/status_query.hpp"
#include "postgres/rehearsal/trial.hpp"

namespace matriarch::postgres {

struct ArchiveQueue {
  std::uint64_t files = 0;
  std::chrono::seconds oldest_waits{0}, since_last_success{0};
  bool is_failing = false, has_command = true;
};
ProbeFindings judge_archiver(const ArchiveQueue& queue);

// `usual_wal`: the bytes that the server may keep without any slot. `published`: the primary's slots, if this member
// only keeps copies of them; otherwise null.
ProbeFindings slots_holding_wal(const Status& status, std::uint64_t usual_wal, const model::StatusKey* published,
                                std::uint64_t budget = 0);
ProbeFindings lost_slots(const Status& status, const boost::json::object& permanent);

}  // namespace matriarch::postgres
