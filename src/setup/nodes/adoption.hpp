// `create --from`: a server managed by Debian's scripts or by an RPM's unit becomes the first node of a cluster.
#pragma once

#include <boost/json.hpp>
#include <functional>
#include <string>
#include <variant>

#include "host/debian_cluster.hpp"
#include "host/server_unit.hpp"
#include "node_files/former_server.hpp"
#include "node_files/node_file.hpp"
#include "setup/local_servers.hpp"
#include "setup/vocabulary.hpp"

namespace matriarch::setup {

class Adoption {
 public:
  using Owner = std::variant<host::DebianCluster, host::ServerUnit>;

  // Throws Failure if the server cannot be adopted. Changes nothing.
  Adoption(Client& client, const LocalServers& servers, const std::string& data_dir, bool may_empty_unlogged);

  // Puts the server's data directory, port and programs into `place`.
  void describe(node_files::Place& place) const;
  // Throws Failure if any of the server's configuration would be lost.
  boost::json::object configuration(boost::json::object first_node) const;
  // Prints what will be different afterwards.
  void tell() const;
  // Creates the agents' roles in the server, which is still running.
  void make_users(const boost::json::object& configuration) const;
  // Throws Failure when the service would refuse that file.
  void check(const std::string& file) const;
  // Ignores interrupts until `start_node` has returned, so that the server is not left stopped.
  void replace_server(const std::string& store_directory, const std::function<void()>& start_node) const;
  // Call once the node is the primary. Afterwards it may not found another store.
  void finish(const std::string& store_directory) const;

 private:
  Client& client_;
  const LocalServers& servers_;
  Owner owner_;
  std::string data_dir_;
  node_files::FormerServer server_;
};

}  // namespace matriarch::setup
