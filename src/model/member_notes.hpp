// What a member's key in the store says beyond Patroni's fields. Patroni writes none of it.
#pragma once

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "model/fitness.hpp"
#include "model/json_codec.hpp"

namespace matriarch::model {

struct MemberNotes {
  static constexpr bool kOmitsDefaults = true;
  bool disk_trouble = false;  // the member is less than fit. Version 0.4.0 sends and reads only this field
  std::string matriarch_version = {};
  bool knows_fence = false;        // it takes part in a fast failover
  bool streams_as_member = false;  // its WAL receiver can be told from an unmanaged one of the same name
  std::string access_stamp = {};   // changes with a reload of its server, and with the cluster's users
  bool copies_slots = false;       // it waits for copies of logical slots, or makes them
  bool completes_archive = false;  // ArchiveState::has_the_rest
  bool own_wal = false;            // a standby that may have WAL which it wrote as a primary
  std::string lacks_slots = {};    // the slots' names, separated by commas
  // Logical slots of a primary: those that PostgreSQL copies, those with two-phase decoding, those that nobody copies.
  std::set<std::string> failover_slots = {};
  std::vector<std::string> two_phase_slots = {}, unkept_slots = {};
  bool promoted_by_hand = false;  // while an operation holds the member
  std::string unit = {};          // the systemd unit that runs it
  Fitness fitness = Fitness::kFit;
  std::int64_t wal_disk = 0;  // PostgresNode::wal_disk
  std::vector<TroubleKind> unfit_by = {};
  // Set by a standby whose replay is slow, and not merely blocked. It is coarse, because each change is a write to the
  // store.
  std::int64_t replay_seconds = 0;
  std::string working_set = {};  // PostgresNode::working_set_stamp
  bool operator==(const MemberNotes&) const = default;
};
BOOST_DESCRIBE_STRUCT(MemberNotes, (),
                      (disk_trouble, matriarch_version, knows_fence, streams_as_member, access_stamp, copies_slots,
                       completes_archive, own_wal, lacks_slots, failover_slots, two_phase_slots, unkept_slots,
                       promoted_by_hand, unit, fitness, wal_disk, unfit_by, replay_seconds, working_set))

inline Fitness fitness_of(const MemberNotes& notes) {
  return notes.disk_trouble ? std::max(notes.fitness, Fitness::kImpaired) : notes.fitness;
}

}  // namespace matriarch::model
