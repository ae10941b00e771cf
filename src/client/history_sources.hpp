// Where the past can be read when the store, or the whole cluster, is down.
#pragma once

#include <string>
#include <vector>

#include "client/client.hpp"
#include "model/recorded_event.hpp"

namespace matriarch::client {

struct HistorySources {
  model::Cluster cluster;   // without the store, only the members that this host's node remembers
  std::string store_error;  // empty: it answered
  std::string directory;    // of the history of this host's node; empty: there is none

  // One of its files; empty without one. Throws Failure when it cannot be read.
  std::vector<model::RecordedEvent> read(const char* file) const;
};

// The members that this host's node has noted in its files; nothing is asked.
model::Cluster members_noted_here(Client& client);

// Throws Failure when there is no store, no member to ask and no file.
HistorySources find_history(Client& client, const std::string& cluster_name);

}  // namespace matriarch::client
