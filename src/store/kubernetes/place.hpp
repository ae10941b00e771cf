// How the user's cluster is kept in Kubernetes: names, labels, and the kind of object, as in Patroni's section.
#pragma once

#include <boost/json.hpp>
#include <cstdint>
#include <string>
#include <vector>

#include "model/cluster.hpp"
#include "store/kubernetes/objects.hpp"

namespace matriarch::store::kubernetes {

struct Port {
  std::string name = {};
  std::uint16_t port = 5432;
  std::string protocol = {};  // empty: TCP
  bool operator==(const Port&) const = default;
};

struct Place {
  std::string scope;        // "demo"
  std::string member = {};  // this node's Pod; empty for the command line
  std::string name_space = "default";
  Texts labels = {};  // set on all objects, and used to find them
  std::string scope_label = "cluster-name";
  bool use_endpoints = false;
  // Of Endpoints: where the primary is reached.
  std::string pod_ip = {};
  std::vector<Port> ports = {Port{}};
  // Of Pods, for the selectors of services.
  std::string role_label = "role", tmp_role_label = {};
  std::string leader_value = "primary", follower_value = "replica", standby_leader_value = "primary";
  Texts bootstrap_labels = {};

  Texts all_labels() const;
  std::string selector() const;  // of all_labels(), percent-encoded
  // Paths below /api/v1: of all objects of a kind ("namespaces/default/pods"), of those that have the cluster's labels,
  // and of one object.
  std::string path(Kind kind) const;
  std::string list_path(Kind kind) const { return path(kind) + "?labelSelector=" + selector(); }
  std::string path(Kind kind, const std::string& name) const { return path(kind) + "/" + name; }
  std::string own_pod_path() const { return path(Kind::kPods, member); }
};

// The labels that a member's Pod should have; a null value means that the label must be absent. Only the holder of the
// lock is labelled as the leader.
boost::json::object labels_of_member(const model::Member& member, bool holds_lock, const Place& place);

bool has_labels(const Object& pod, const boost::json::object& labels);

// The `subsets` of Endpoints whose only address is that Pod's. Empty while it has no address.
boost::json::array subsets_of(const Object& pod, const Place& place);

}  // namespace matriarch::store::kubernetes
