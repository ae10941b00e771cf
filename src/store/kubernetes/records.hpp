// Where the cluster's records are among Kubernetes objects, byte for byte as Patroni keeps them. Pure.
//
//   P-config           annotations initialize, config, history
//   P-leader           leader and the times of its lock, the leader's position and slots, failsafe. With Endpoints: P
//   P-failover, P-sync a request for switchover; the synchronous standbys
//   Pod NAME           annotation status: the member
//
// P is the cluster's scope. Annotations of our own begin with "matriarch-": Patroni leaves them alone.
#pragma once

#include <boost/json.hpp>
#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include "store/kubernetes/objects.hpp"
#include "store/layout/records.hpp"

namespace matriarch::store::kubernetes {

// The session of a node: on its Pod, on the lock that it holds, and on the bootstrap that it has begun.
inline constexpr std::string_view kSession = "matriarch-session";
inline constexpr std::string_view kBootstrap = "matriarch-bootstrap";
inline constexpr std::string_view kClaimedTimeline = "matriarch-timeline";
// The version that a write of P-sync replaced. It is needed because Kubernetes keeps the version of an object in which
// nothing changes.
inline constexpr std::string_view kReplaces = "matriarch-replaces";

struct Names {
  Names(const std::string& scope, bool use_endpoints);
  std::string config, leader, failover, sync;
  // The name of the object that holds a record. For a member's record, that of its Pod.
  std::string of(std::string_view record) const;
};

// The lock as it stands in the leader's object. Others take it away when nothing here has changed for `ttl`.
struct Lock {
  std::string leader;  // empty: free
  std::string acquired, renewed, transitions;
  std::string ttl_text;
  std::int64_t session = 0;  // 1 for a holder that names none, such as Patroni
  std::optional<std::chrono::milliseconds> ttl() const;
  // Whether the annotations from which other nodes detect a renewal are equal.
  bool stands_as(const Lock& other) const;
};
Lock lock_in(const Object& leader);

// All records of one object, at the object's version.
layout::Records records_in(const Object& object, const Names& names);
layout::Records member_in(const Object& pod);

// An empty `initialize` means that a bootstrap is under way. This says whose it is. The bootstrap counts for as long as
// that Pod has that session.
struct Bootstrap {
  std::string pod;
  std::int64_t session = 0;
};
std::optional<Bootstrap> bootstrap_in(const Object& config);
std::string to_text(const Bootstrap& bootstrap);

// The annotations that store `value` as that record, or remove the record if there is no value. A null removes an
// annotation.
boost::json::object annotations_of(std::string_view record, const std::optional<std::string>& value);

}  // namespace matriarch::store::kubernetes
