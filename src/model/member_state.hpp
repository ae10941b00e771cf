// What a member says of itself. The API fills it in and writes it; other members and the command line read it back.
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

  // Our part of it: what a failover goes by.
  Troubles troubles;  // GET /patroni has only those that make it less than fit
  std::string replay_blockers;
  bool replay_delayed = false;                  // by recovery_min_apply_delay
  std::optional<std::int64_t> replay_takes_ms;  // nothing: it has no backlog, or makes no estimate
  std::optional<bool> is_complete;
  std::optional<std::int64_t> cut_for;  // a version of /sync
  bool may_have_unread_wal = false;
  bool is_connecting = false;  // its receiver calls itself streaming, and gets nothing
  bool has_strayed = false;    // succession/divergence.hpp
  bool offers_takeover = false;
  std::optional<bool> probes_arrive;  // nothing: it sends none
  std::int64_t false_alarms = 0;      // that lengthen its patience with a silent primary

  // GET /matriarch/status: for the operator.
  std::string cannot_compare;  // why
  bool may_have_own_wal = false;
  bool lacks_wal = false;     // its upstream has removed what it needs
  bool has_diverged = false;  // from the leader, and cannot follow as it is
  bool needs_copy = false;    // ... and no rewind will mend that
  std::string archive_trouble;
  std::optional<CacheWarmth> warmth;
  std::string synchronous_commit;
  bool sync_names_overridden = false;                               // by ALTER SYSTEM
  std::optional<std::vector<PhysicalOrLogicalSlot>> logical_slots;  // nothing: it does not tell
  std::optional<bool> protects_commits;                             // the same
  std::string library_trouble;                                      // why it does not
  std::int64_t disk_used = 0;                                       // percent
  std::optional<double> takes_no_connections_for;                   // seconds
  std::optional<double> commits_wait_for;                           // seconds
  std::string large_packets_miss;                                   // these members
  bool reaches_store = true;
  std::string leader;         // as it last saw it in the store
  std::string write_refusal;  // why the store takes no writes of this member
  std::string store_ended;    // why its embedded store does not run
  bool holds_lease = false;
  std::optional<double> lease_margin;  // seconds

  bool operator==(const MemberState&) const = default;
};

// Add our fields to GET /patroni and to GET /matriarch/status. Patroni's fields have an order, which the API keeps.
void write_into_patroni(const MemberState& state, boost::json::object& document);
void write_into_status(const MemberState& state, boost::json::object& document);

// What is missing or cannot be read keeps its default: Patroni and earlier versions tell less.
MemberState read_member_state(const boost::json::object& patroni, const boost::json::object& status);

// Why its server does not run, receives no WAL, or would not start again. Empty: it has said nothing.
std::string complaint_in(const MemberState& state);

// How long a standby needs to replay what it has received. Patroni and earlier versions make no estimate.
Milliseconds replay_time_of(const MemberState& state);

// What the rules need of it.
PeerStatus peer_status_of(const MemberState& state);

}  // namespace matriarch::model
