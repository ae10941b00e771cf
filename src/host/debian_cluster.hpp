// The clusters of Debian's scripts (postgresql-common): a server that they started can become one of ours, and go back.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "host/programs.hpp"

namespace matriarch::host {

struct DebianCluster {
  std::string version, name, data_dir;
  std::uint16_t port = 0;
  std::string directory;  // of its configuration
};
// Those that are stopped are included.
std::vector<DebianCluster> debian_clusters(const std::string& below = "/etc/postgresql");
std::optional<DebianCluster> debian_cluster_on(const std::string& data_dir,
                                               const std::string& below = "/etc/postgresql");

// The start.conf by which postgresql.service would start a server on that data at boot, also where Patroni or a node
// has taken the cluster's configuration over.
std::optional<std::string> start_file_that_starts(const std::string& data_dir,
                                                  const std::string& below = "/etc/postgresql");

// Debian's scripts no longer take that data for a cluster of this version, which its purge would delete. Works as
// PostgreSQL's user.
Result<void> take_off_list(const std::string& data_dir, const std::string& version,
                           const std::string& below = "/etc/postgresql");

// Names that its scripts put into the server's environment.
std::vector<std::string> variables_of(const DebianCluster& cluster);

bool is_running(const DebianCluster& cluster);
// It has no table, database or slot and, if it runs, no user or other object. False where that cannot be seen.
bool is_unused(const DebianCluster& cluster);
// What it is called after set_aside(); nothing where its directory cannot be renamed.
std::optional<std::string> name_aside(const DebianCluster& cluster);
// Stops it for good, and frees its port and the name of its directory. Nothing is deleted.
Result<void> set_aside(const DebianCluster& cluster, const std::string& name);

// Stops the server. What ALTER SYSTEM said is set aside: it would win over the configuration of the new cluster.
Result<void> take_server(const DebianCluster& cluster);
// Its scripts neither start it any more, nor find its data.
Result<void> keep_server_off(const DebianCluster& cluster);
// It runs again as it did before take_server(). False: it was never taken, or its data are of another major version by
// now.
Result<bool> give_server_back(const DebianCluster& cluster);

}  // namespace matriarch::host
