// What a member of the embedded store reports about the store: the document of `matriarch store status --json`.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "model/json_codec.hpp"

namespace matriarch::model {

struct StoreMemberStatus {
  std::string id, name, address, role;
  bool leader = false, witness = false;
  std::optional<std::string> site = {};
  std::optional<bool> alive = {};  // nothing: the member that answered has not checked
  std::optional<std::string> disk_trouble = {};
  // Only the leader knows these.
  std::optional<bool> caught_up = {};
  std::optional<std::uint64_t> behind = {};  // entries of the log
  std::optional<std::string> trouble = {};

  bool votes() const { return role == "voter"; }
};
BOOST_DESCRIBE_STRUCT(StoreMemberStatus, (),
                      (id, name, address, role, leader, witness, site, alive, disk_trouble, caught_up, behind, trouble))

struct StoreNode {
  std::string id, name, state;
};
BOOST_DESCRIBE_STRUCT(StoreNode, (), (id, name, state))

// A node that is still looking for its cluster reports only these fields.
struct StoreStanding {
  std::string cluster_id = {};
  std::optional<StoreNode> node = {};  // the one that answered
  bool has_leader = false;
  std::optional<std::string> obstacle = {};  // why it takes no part
  std::vector<StoreMemberStatus> members = {};
};
BOOST_DESCRIBE_STRUCT(StoreStanding, (), (cluster_id, node, has_leader, obstacle, members))

// In milliseconds.
struct FsyncTimes {
  std::uint64_t writes = 0;
  double median = 0, p99 = 0, longest = 0;
};
BOOST_DESCRIBE_STRUCT(FsyncTimes, (), (writes, median, p99, longest))

struct LeaderSeen {
  std::string member, leader;
};
BOOST_DESCRIBE_STRUCT(LeaderSeen, (), (member, leader))

struct RivalStore {
  std::string name, address;
};
BOOST_DESCRIBE_STRUCT(RivalStore, (), (name, address))

struct StoreStatus : StoreStanding {
  std::uint64_t term = 0;
  bool changing = false;  // the membership is changing
  std::int64_t election_timeout_ms = 0, heartbeat_ms = 0;
  std::uint64_t commit_index = 0, applied_index = 0;
  std::int64_t revision = 0;
  std::uint64_t keys = 0, bytes = 0, leases = 0, feature_level = 0;
  std::optional<FsyncTimes> fsync_ms = {};
  std::optional<LeaderSeen> leader_seen = {};  // by another member, while the one that answered has no leader
  std::vector<RivalStore> other_cluster = {};  // nodes that connect from another store of the same name
};
BOOST_DESCRIBE_STRUCT(StoreStatus, (StoreStanding),
                      (term, changing, election_timeout_ms, heartbeat_ms, commit_index, applied_index, revision, keys,
                       bytes, leases, feature_level, fsync_ms, leader_seen, other_cluster))

}  // namespace matriarch::model
