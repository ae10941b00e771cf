// A member of the Raft group: its role, its settings and its status.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "consensus/raft/pace.hpp"

namespace matriarch::consensus::raft {

enum class Role { kStandby, kVoter, kSpare };  // as in libraft: a standby has the log but no vote
enum class State { kUnavailable, kFollower, kCandidate, kLeader };
const char* to_string(Role role);
const char* to_string(State state);

struct Member {
  std::uint64_t id = 0;
  std::string address;
  Role role = Role::kSpare;
  bool operator==(const Member&) const = default;
};

struct ReplicaSettings {
  std::string directory;  // for Raft's own files; it must exist
  std::uint64_t id = 0;
  std::string address;
  // For the shortest leases; longer leases stretch both times (pace.hpp).
  Pace pace{.election_timeout = std::chrono::milliseconds(150), .heartbeat = std::chrono::milliseconds(50)};
  std::chrono::milliseconds connect_retry{50};
  unsigned snapshot_threshold = 2048;
  unsigned snapshot_trailing = 512;
  unsigned segment_bytes = 2u << 20;
};

struct ReplicaStatus {
  State state = State::kFollower;
  std::uint64_t term = 0;
  std::uint64_t leader_id = 0;
  std::uint64_t last_index = 0;
  std::uint64_t last_term = 0;     // of the entry at last_index
  std::uint64_t stored_index = 0;  // the last entry that is on the disk
  std::uint64_t commit_index = 0;
  std::uint64_t applied_index = 0;
  std::uint64_t snapshot_index = 0;
  std::uint64_t overruled_index = 0;  // an entry that was committed here, and that the leader lacks; 0: none
  bool is_changing_members = false;
  bool operator==(const ReplicaStatus&) const = default;
};

}  // namespace matriarch::consensus::raft
