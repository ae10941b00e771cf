// Stopping this member's server as a switchover does (postgres/lifecycle/stop.hpp): no session, consumer or archive
// holds it up.
#pragma once

#include "operations/model/server_steps.hpp"
#include "operations/steps/node.hpp"

namespace matriarch::operations {

// The senders to `members` get all the WAL. What is not archived yet stays marked as ready.
// `last_act` is called just before the signal, if the server runs; nothing logs in between the two.
void stop_promptly(
    const Node& node, const Words& members, const std::function<void()>& last_act = [] {});

Stopped where_it_stopped(const Node& node);

}  // namespace matriarch::operations
