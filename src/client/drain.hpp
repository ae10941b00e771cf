// A host waits for its turn, and hands over what it does for the cluster, so that it may go down.
//
// The turn is the member's maintenance. It is written only over a configuration in which nobody else has one, so two
// hosts never have it together. It lasts through the reboot, and the member ends it itself (rules/modes/maintenance).
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "client/requests.hpp"

namespace matriarch::client {

// The change of the dynamic configuration that gives `member` this note, or ends the maintenance that it has.
boost::json::object maintenance_patch(const model::Cluster& cluster, const std::string& member,
                                      const std::optional<boost::json::object>& note);

// Both are for the node of the client's configuration, and throw Failure. `note` is made when the turn has come.
void drain(Client& client, Requests& requests, const std::function<boost::json::object()>& note,
           model::Milliseconds patience, model::Milliseconds warm_within);
void end_drain(Client& client, Requests& requests);

}  // namespace matriarch::client
