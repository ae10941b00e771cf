// Clusters managed by Debian's scripts (postgresql-common). Matriarch can adopt such a server, and hand it back later.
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
  std::string directory;  // the configuration directory
};
// Includes stopped clusters.
std::vector<DebianCluster> debian_clusters(const std::string& below = "/etc/postgresql");
std::optional<DebianCluster> debian_cluster_on(const std::string& data_dir,
                                               const std::string& below = "/etc/postgresql");

// Returns the start.conf that makes postgresql.service start a server on `data_dir` at boot, even if Patroni or a node
// has taken over the cluster's configuration.
std::optional<std::string> start_file_that_starts(const std::string& data_dir,
                                                  const std::string& below = "/etc/postgresql");

// Makes Debian's scripts stop treating `data_dir` as a cluster of this version, so that purging the version does not
// delete the data. Does not need root: PostgreSQL's user can call it.
Result<void> take_off_list(const std::string& data_dir, const std::string& version,
                           const std::string& below = "/etc/postgresql");

// The names of the variables that Debian's scripts add to the server's environment.
std::vector<std::string> variables_of(const DebianCluster& cluster);

bool is_running(const DebianCluster& cluster);
// True if the cluster has no table, database or slot and, if it is running, no role or other object. False if that
// cannot be determined.
bool is_unused(const DebianCluster& cluster);
// The cluster's name after set_aside(), or nothing if its directory cannot be renamed.
std::optional<std::string> name_aside(const DebianCluster& cluster);
// Stops and disables the cluster, and frees its port and its directory name. Nothing is deleted.
Result<void> set_aside(const DebianCluster& cluster, const std::string& name);

// Stops the server and renames postgresql.auto.conf, because ALTER SYSTEM settings would override the new cluster's
// configuration.
Result<void> take_server(const DebianCluster& cluster);
// Prevents Debian's scripts from starting the server or finding its data.
Result<void> keep_server_off(const DebianCluster& cluster);
// Runs the server again as it ran before take_server(). Returns false if it was never adopted, or if its data has since
// been upgraded to another major version.
Result<bool> give_server_back(const DebianCluster& cluster);

}  // namespace matriarch::host
