// A host waits for its turn and hands over its roles, so that it can be shut down.
//
// The turn is the member's maintenance note. The note is written only over a configuration in which no other member has
// one, so two hosts never have the turn together. It survives the reboot, and the member removes it afterwards
// (rules/modes/maintenance).
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "client/requests.hpp"

namespace matriarch::client {

// The patch of the dynamic configuration that gives `member` this note or, without a note, ends its maintenance.
boost::json::object maintenance_patch(const model::Cluster& cluster, const std::string& member,
                                      const std::optional<boost::json::object>& note);

// Both act on the node of the client's configuration, and throw Failure. `note` is called when the turn has come.
void drain(Client& client, Requests& requests, const std::function<boost::json::object()>& note,
           model::Milliseconds patience, model::Milliseconds warm_within);
void end_drain(Client& client, Requests& requests);

}  // namespace matriarch::client
