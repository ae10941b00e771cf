#include "postgres/rehearsal/held_wal.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace matriarch::postgres {
namespace {

model::NextStep step_to_drop(const SlotRow& slot, const std::string& remark) {
  return model::NextStep::sql(fmt::format("SELECT pg_drop_replication_slot('{}')", slot.name), remark).on_member();
}

// Whether a copy keeps up with the primary's slot. If that slot holds much WAL, the primary reports it.
bool follows_its_original(const SlotRow& slot, const model::StatusKey& published, std::uint64_t much) {
  const auto original = published.slots.find(slot.name);
  if (original == published.slots.end()) return slot.synced;
  return model::bytes_behind(std::max(slot.restart_lsn, slot.confirmed_flush_lsn), original->second) <= much;
}

}  // namespace

ProbeFindings judge_archiver(const ArchiveQueue& queue) {
  constexpr std::chrono::seconds kStuckAfter{30}, kBehindAfter{60};
  const auto stands_for = std::min(queue.oldest_waits, queue.since_last_success);
  if (queue.files == 0 || (stands_for < kStuckAfter && queue.oldest_waits < kBehindAfter)) return {};
  const std::string waiting = queue.files == 1 ? "1 file is waiting" : fmt::format("{} files are waiting", queue.files);
  if (stands_for < kStuckAfter)
    return {{.says = fmt::format("archives too slowly: {}, the oldest for {} s", waiting, queue.oldest_waits.count())}};
  // A command that the shell does not find makes the archiver exit, and no failure is counted.
  const char* cause = !queue.has_command ? "archive_mode is on, but archive_command is not set"
                      : queue.is_failing ? "archive_command fails"
                                         : "archive_command hangs, or cannot be run";
  return {{.says = fmt::format("has archived nothing for {} s, and {}: {}", stands_for.count(), waiting, cause)}};
}

ProbeFindings slots_holding_wal(const Status& status, std::uint64_t usual_wal, const model::StatusKey* published,
                                std::uint64_t budget) {
  // An active consumer, and a copy, lag by seconds of WAL, however small max_wal_size is.
  constexpr std::uint64_t kLeastIfIdle = std::uint64_t{128} << 20U, kLeastIfMoving = std::uint64_t{1} << 30U;
  const model::Lsn end = status.in_recovery ? status.replayed : status.flushed;
  ProbeFindings findings;
  for (const SlotRow& slot : status.slots) {
    if (slot.name == model::kArchiveSlot || !slot.restart_lsn.known() || slot.wal_status == "lost") continue;
    const std::uint64_t much = std::max(usual_wal, slot.active || published != nullptr ? kLeastIfMoving : kLeastIfIdle);
    const std::uint64_t held = model::bytes_behind(slot.restart_lsn, end);
    const bool is_at_limit = slot.wal_status == "unreserved";
    const bool nears_budget = budget > 0 && held > budget / 2;
    const std::string end_of_it =
        nears_budget ? fmt::format("; the slot is invalidated beyond {} MB (matriarch.slot_wal_budget)", budget >> 20U)
                     : "";
    if ((held <= much && !is_at_limit && !nears_budget) ||
        (published != nullptr && follows_its_original(slot, *published, much)))
      continue;
    findings.push_back(
        {.says = fmt::format(
             "retains {} MB of WAL for slot {}, {}{}", held >> 20U, slot.name,
             slot.active ? "whose consumer is behind" : "which is inactive",
             is_at_limit ? "; the next checkpoint will invalidate the slot (max_slot_wal_keep_size)" : end_of_it),
         .next = slot.active
                     ? model::NextStep()
                     : step_to_drop(slot,
                                    "only if its consumer cannot be restarted; if the slot is permanent, remove "
                                    "it from `slots` with edit-config instead")});
  }
  return findings;
}

ProbeFindings lost_slots(const Status& status, const boost::json::object& permanent) {
  ProbeFindings findings;
  for (const SlotRow& slot : status.slots) {
    const bool is_copy = slot.synced || (status.in_recovery && permanent.contains(slot.name));  // a copy is recreated
    if (slot.wal_status != "lost" || is_copy || slot.name == model::kArchiveSlot) continue;
    findings.push_back(
        {.says = fmt::format("has the invalidated slot {}: its consumer cannot continue", slot.name),
         .next = step_to_drop(slot, "stop its consumer first, and resynchronize the consumer afterwards")});
  }
  return findings;
}

}  // namespace matriarch::postgres
