// Whom a router may lead clients to: the members with their addresses, whoever leads at the moment.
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
  std::vector<RoutedMember> members;                       // by name
  std::vector<std::string> left_out;                       // why a member is not among them, a sentence each
  std::optional<model::Milliseconds> takeover_after = {};  // nothing: take-over is off, or nobody has told yet
};

// Addresses come from the store, where others write too: a member is left out if its address could be anything but a
// host in the file of another program.
RoutedCluster routed_members(const model::Cluster& cluster, std::string scope);

// Nothing if that configuration has no take-over.
std::optional<model::Milliseconds> takeover_after_in(const boost::json::object& dynamic);

// As GET /cluster tells them, for read_members().
std::string members_document(const RoutedCluster& cluster);

// From a text instead: what GET /cluster answers, as JSON or YAML, or the configuration of one node. `name` is the
// file, for the error.
model::Result<RoutedCluster> read_members(std::string_view text, std::string_view name);

}  // namespace matriarch::routers
