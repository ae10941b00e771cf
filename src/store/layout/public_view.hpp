// The store's records for clients that check a cluster through a member's API: {"records": {NAME: {"value": TEXT,
// "revision": N, "session": N}}}. They are parsed like the store's own records, so both paths give the same verdict.
#pragma once

#include <boost/json.hpp>
#include <optional>

#include "model/cluster.hpp"

namespace matriarch::store::layout {

// Everybody may read it: sessions are replaced by sequence numbers, and secrets are masked. An admin gets the
// configuration's secrets.
boost::json::object public_view(const model::Cluster& cluster, bool is_for_admin = false);
// Returns nothing for another document, such as the one that Patroni and earlier versions answer with.
std::optional<model::Cluster> read_public_view(const boost::json::object& document);

}  // namespace matriarch::store::layout
