// The store's records for those who judge a cluster through a member's API: {"records": {NAME: {"value": TEXT,
// "revision": N, "session": N}}}. They are read as the store's own are, so both ways lead to one verdict.
#pragma once

#include <boost/json.hpp>
#include <optional>

#include "model/cluster.hpp"

namespace matriarch::store::layout {

// Everybody may read it: sessions are only numbered, and secrets are masked. An admin gets those of the configuration.
boost::json::object public_view(const model::Cluster& cluster, bool is_for_admin = false);
// Nothing: it is another document, as Patroni and earlier versions answer.
std::optional<model::Cluster> read_public_view(const boost::json::object& document);

}  // namespace matriarch::store::layout
