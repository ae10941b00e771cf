// What `create` and `join` put on a host: the node's files, and its instance of the unit matriarch@.service.
#pragma once

#include <optional>
#include <vector>

#include "host/programs.hpp"
#include "model/settings.hpp"

namespace matriarch::host {

// The paths of a cluster's files: /etc/matriarch/orders.yml, and its certificates in /etc/matriarch/orders/.
struct Files {
  explicit Files(const std::string& cluster, const std::string& directory = "/etc/matriarch");
  std::string configuration, directory;
  std::string certificate, key, authority, authority_key, peers;
};
std::string store_directory_of(const std::string& cluster);
// The configuration files of this host's nodes, sorted, and the first of them.
std::vector<std::string> existing_nodes();
std::optional<std::string> existing_node();

// "matriarch@orders"
std::string service_of(const std::string& cluster);
// Makes the service wait for the mounts of `data_dir`. If `data_dir` is empty, makes the service run a witness instead.
Result<void> fit_service(const std::string& cluster, const std::string& data_dir);

// The service needs two capabilities to set a virtual IP. A drop-in grants them, starting with the service's next
// start.
bool has_virtual_ip_drop_in(const std::string& cluster);
Result<void> set_virtual_ip_drop_in(const std::string& cluster, bool is_wanted);
// Whether the running service has these capabilities. Returns nothing if the service is not running.
Result<std::optional<bool>> runs_with_network_rights(const std::string& cluster);

// Writes the user's settings from Patroni's unit. Only root and the service may read the file, because its variables
// may hold passwords.
Result<void> set_inherited_drop_in(const std::string& cluster, const std::string& content);

void remove_drop_ins_of_node(const std::string& cluster);
// Removes the node's files, drop-ins and consensus directory, but not PostgreSQL's data. REQUIRES: the service is
// stopped.
void remove_node(const model::Settings& settings);

}  // namespace matriarch::host
