// The servers to which a router may send clients: the members with their addresses, regardless of which is the primary.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "model/cluster.hpp"
#include "model/names.hpp"
#include "model/settings.hpp"

namespace matriarch::routers {

struct RoutedMember {
  std::string name;
  model::HostPort postgres, api;
  bool api_has_tls = false;

  std::string api_url() const;
  bool operator==(const RoutedMember&) const = default;
};

struct RoutedCluster {
  std::string scope;
  std::vector<RoutedMember> members;                       // sorted by name
  std::vector<std::string> left_out;                       // one sentence for each omitted member
  std::optional<model::Milliseconds> takeover_after = {};  // nullopt: fast failover is off, or unknown
};

// Addresses come from the store, which others can write to as well. A member is omitted if another program could read
// its address as anything but a host.
RoutedCluster routed_members(const model::Cluster& cluster, std::string scope);

// nullopt if the configuration has no fast failover.
std::optional<model::Milliseconds> takeover_after_in(const boost::json::object& dynamic);

// The members in the format of GET /cluster, for read_members().
std::string members_document(const RoutedCluster& cluster);

// Reads the members from a text: a response to GET /cluster, as JSON or YAML, or the configuration of one node. `name`
// is the file's name, for the error.
model::Result<RoutedCluster> read_members(std::string_view text, std::string_view name);

}  // namespace matriarch::routers
