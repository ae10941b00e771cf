// How every command writes the dynamic configuration.
#pragma once

#include <boost/json.hpp>
#include <string>

#include "client/client.hpp"
#include "client/requests.hpp"

namespace matriarch::client {

// Somebody else has written the configuration since it was read.
struct ConcurrentChange : Failure {
  ConcurrentChange() : Failure("Config modification aborted due to concurrent changes") {}
};

// Why `wanted` must not be stored, one line for each reason; empty if it may be. As with PATCH /config, existing
// mistakes and values that nodes merely adjust do not count. Under Patroni's names it is always empty.
std::string reasons_against(Client& client, const model::Cluster& cluster, const boost::json::object& wanted);

// Throws Failure for a configuration that is too large or too deep.
void require_storable(const boost::json::object& wanted);

// Called before the operator is asked to confirm. Throws Failure for what must not be stored, warns of doubtful values,
// and reports what needs a restart.
void review_change(Client& client, Requests& requests, const std::string& cluster_name, const model::Cluster& cluster,
                   const boost::json::object& wanted);

// Writes `wanted` unless the configuration has changed since `cluster` was read, and records the caller as its author.
// It writes to the store or, with `-d https://MEMBER`, through that member. Throws Failure.
void write_configuration(Client& client, const std::string& cluster_name, const model::Cluster& cluster,
                         const boost::json::object& wanted);

}  // namespace matriarch::client
