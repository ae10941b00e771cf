// `matriarch.import` of the dynamic configuration: this cluster is one side of an import. While it is the inactive
// side, its routers send clients to the other side.
#pragma once

#include "model/cluster.hpp"
#include "model/json_codec.hpp"

namespace matriarch::model {

// As a row of GET /cluster has it.
struct ListedMember {
  std::string name, host;
  std::uint16_t port = 0;
  std::string api_url;
};
BOOST_DESCRIBE_STRUCT(ListedMember, (), (name, host, port, api_url))

// All that is needed to find a cluster's primary.
struct ClusterAddress {
  std::string scope;
  std::vector<ListedMember> members;
  std::string authority;  // the CA of its members' certificates, as PEM; empty: the system's CAs, or no TLS

  // "host=a,b port=5432,5432"
  std::string hosts() const;
};
BOOST_DESCRIBE_STRUCT(ClusterAddress, (), (scope, members, authority))
ClusterAddress address_of(const Cluster& cluster, std::string scope);

struct ImportRoute {
  ClusterAddress other;  // has no members if the routers are not redirected
  bool is_closed = false;
  bool is_final = false;  // the import has ended, and this cluster may be switched off
};
BOOST_DESCRIBE_STRUCT(ImportRoute, (), (other, is_closed, is_final))
ImportRoute import_route_in(const boost::json::object& dynamic);

}  // namespace matriarch::model
