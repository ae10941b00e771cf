// The embedded store's own report: whether it has a quorum, and which members are unreachable.
#pragma once

#include <boost/json/value.hpp>
#include <string>
#include <vector>

namespace matriarch::checks {

struct StoreMember {
  std::string name, id, address;
  bool votes = false, is_witness = false, is_alive = true;
  std::string site = {};
  std::string disk_trouble = {};  // of its consensus directory
  bool leads = false;
};

struct StoreMembers {
  bool answered = false;    // the store of this node answered
  bool has_leader = false;  // a majority of its voters can talk to each other
  std::string error;        // why it did not answer, or why it has not joined yet
  std::size_t voters = 0;
  std::vector<std::string> silent_voters;  // "pg-c (192.0.2.13:7400)"
  std::vector<std::string> silent_others;  // standbys and spares
  double slow_write_ms = 0;                // the 99th percentile of the writes to this node's consensus directory
  std::vector<std::string> without_vote;   // names of standbys and spares
  std::vector<StoreMember> all;
  // Without a leader here, a member that has one: "db3 reaches the store's leader, db1".
  std::string leader_elsewhere = {};
  // Members that connect to this store from another store of the same name.
  std::vector<std::string> other_cluster = {};
  const StoreMember* find(const std::string& name_id_or_address) const;
};

// Reads the document that `store status` prints.
StoreMembers read_store_status(const boost::json::value& document);

// For an operator: "this node cannot reach a quorum of the embedded store: 2 of its 3 voting members are unreachable:
// pg-b (...), pg-c (...)".
std::string describe(const StoreMembers& members);

}  // namespace matriarch::checks
