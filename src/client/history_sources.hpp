// Where the history can be read when the store, or the whole cluster, is down.
#pragma once

#include <string>
#include <vector>

#include "client/client.hpp"
#include "model/recorded_event.hpp"

namespace matriarch::client {

struct HistorySources {
  model::Cluster cluster;   // without the store, only the members that this host's node remembers
  std::string store_error;  // empty: the store answered
  std::string directory;    // the local node's history directory; empty: there is none

  // Reads one file of that directory; empty if it does not exist. Throws Failure when it cannot be read.
  std::vector<model::RecordedEvent> read(const char* file) const;
};

// The members that the local node has recorded in its files. Makes no request.
model::Cluster members_noted_here(Client& client);

// Throws Failure when there is no store, no member to ask and no file.
HistorySources find_history(Client& client, const std::string& cluster_name);

}  // namespace matriarch::client
