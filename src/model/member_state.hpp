// What a member reports about itself. The API fills it in and writes it; other members and the command line read it
// back.
#pragma once

#include <boost/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "model/peer.hpp"
#include "model/postgres.hpp"

namespace matriarch::model {

struct MemberState {  // NOLINT(clang-analyzer-optin.performance.Padding): in the order of the documents
  // Patroni's part of GET /patroni.
  std::string state, role;
  bool has_positions = false;  // its server has answered
  bool in_recovery = true;
  Lsn location;            // of a primary
  Lsn received, replayed;  // of a standby
  bool replay_paused = false;
  std::optional<std::uint32_t> timeline;
  std::string replication_state, system_id;
  std::int64_t server_version = 0;
  bool watchdog_failed = false, pending_restart = false, failsafe = false;
  Tags tags;

  // Matriarch's part of GET /patroni: what a failover depends on.
  Troubles troubles;  // GET /patroni has only those that make it less than fit
  std::string replay_blockers;
  bool replay_delayed = false;                  // by recovery_min_apply_delay
  std::optional<std::int64_t> replay_takes_ms;  // nothing: it has no backlog, or makes no estimate
  std::optional<bool> is_complete;
  std::optional<std::int64_t> cut_for;  // a version of /sync
  bool may_have_unread_wal = false;
  bool is_connecting = false;  // its WAL receiver reports streaming, but receives nothing
  bool has_strayed = false;    // succession/divergence.hpp
  bool offers_takeover = false;
  std::optional<bool> probes_arrive;  // nothing: it sends none
  std::int64_t false_alarms = 0;      // they lengthen its timeout for an unreachable primary

  // GET /matriarch/status: for the operator.
  std::string cannot_compare;  // the reason
  bool may_have_own_wal = false;
  bool lacks_wal = false;     // its upstream has removed what it needs
  bool has_diverged = false;  // from the leader, and cannot follow as it is
  bool needs_copy = false;    // ... and pg_rewind cannot fix that
  std::string archive_trouble;
  std::optional<CacheWarmth> warmth;
  std::string synchronous_commit;
  bool sync_names_overridden = false;                               // by ALTER SYSTEM
  std::optional<std::vector<PhysicalOrLogicalSlot>> logical_slots;  // nothing: not reported
  std::optional<bool> protects_commits;                             // nothing: not reported
  std::string library_trouble;                                      // why it does not protect commits
  std::int64_t disk_used = 0;                                       // percent
  std::optional<double> takes_no_connections_for;                   // seconds
  std::optional<double> commits_wait_for;                           // seconds
  std::string large_packets_miss;                                   // the members that they do not reach
  bool reaches_store = true;
  std::string leader;         // as it last saw it in the store
  std::string write_refusal;  // why the store rejects this member's writes
  std::string store_ended;    // why its embedded store does not run
  bool holds_lease = false;
  std::optional<double> lease_margin;  // seconds

  bool operator==(const MemberState&) const = default;
};

// Add our fields to GET /patroni and to GET /matriarch/status. Patroni's fields have an order, which the API keeps.
void write_into_patroni(const MemberState& state, boost::json::object& document);
void write_into_status(const MemberState& state, boost::json::object& document);

// What is missing or cannot be read keeps its default: Patroni and earlier versions report less.
MemberState read_member_state(const boost::json::object& patroni, const boost::json::object& status);

// Why the member's server is not running, receives no WAL, or would not start again. Empty if it reports no such fault.
std::string complaint_in(const MemberState& state);

// How long a standby needs to replay what it has received. Patroni and earlier versions make no estimate.
Milliseconds replay_time_of(const MemberState& state);

// The part of the state that the rules need.
PeerStatus peer_status_of(const MemberState& state);

}  // namespace matriarch::model
