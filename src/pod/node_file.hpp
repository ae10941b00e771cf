// Pure functions: the configuration of a node in a Pod, and the dynamic configuration that the values ask for.
#pragma once

#include "pod/values.hpp"

namespace matriarch::pod {

// Below kHome. A pair is a certificate and its key.
inline constexpr const char *kAuthorityFile = "tls/ca.crt", *kApiPairFile = "tls/api.pem",
                            *kServerPairFile = "tls/server.pem";

struct Placement {
  std::string release, pod;
  int replicas = 0;
  bool shares_certificate = false;  // the dynamic configuration names one, which the node's file must not override
};

// Merges the image's file, then what the chart needs, then `node` of the values. The result has no passwords, and
// `config` is not yet applied to its bootstrap.dcs.
boost::json::object node_file(boost::json::object of_image, const Values& values, const Placement& place);

// Returns `config` with the entries that the members need at the top of its pg_hba. `node` is the node's file.
boost::json::object wanted_configuration(const Values& values, const boost::json::object& node);

bool names_pg_hba(const Values& values);

}  // namespace matriarch::pod
