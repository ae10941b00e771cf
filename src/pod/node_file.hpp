// The configuration of a node in a Pod, and what the values want of the shared one. Pure.
#pragma once

#include "pod/values.hpp"

namespace matriarch::pod {

// Below kHome. A pair is a certificate and its key.
inline constexpr const char *kAuthorityFile = "tls/ca.crt", *kApiPairFile = "tls/api.pem",
                            *kServerPairFile = "tls/server.pem";

struct Placement {
  std::string release, pod;
  int replicas = 0;
  bool shares_certificate = false;  // the shared configuration names one, which the node's file must not override
};

// The image's file, then what the chart needs, then `node` of the values. Without passwords, and with bootstrap.dcs as
// it is before `config`.
boost::json::object node_file(boost::json::object of_image, const Values& values, const Placement& place);

// `config`, with the lines that the members need at the head of its pg_hba. `node`: the node's file.
boost::json::object wanted_configuration(const Values& values, const boost::json::object& node);

bool names_pg_hba(const Values& values);

}  // namespace matriarch::pod
