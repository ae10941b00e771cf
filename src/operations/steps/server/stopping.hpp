// Whether a server runs, and stopping it. A step starts no server but a PrivateServer (private_server.hpp).
#pragma once

#include "operations/model/server_steps.hpp"
#include "operations/steps/node.hpp"

namespace matriarch::operations {

bool server_runs(const fs::path& bin_dir, const fs::path& data);
// For a server without clients or standbys. If none runs, this only removes a postmaster.pid that one has left.
void stop_server(const fs::path& bin_dir, const fs::path& data, const std::string& mode = "fast");

// Stops the member's own server as in a switchover (postgres/lifecycle/stop.hpp): no session, consumer or archiver
// delays it. The WAL senders to `members` send all the WAL. Files that are not archived yet stay marked as ready.
// `last_act` is called just before the signal, if the server is running; no connection is opened between the two.
void stop_promptly(const Node& node, const Words& members, const std::function<void()>& last_act = [] {});

Stopped where_it_stopped(const Node& node);

}  // namespace matriarch::operations
