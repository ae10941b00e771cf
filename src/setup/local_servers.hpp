// How `create --from` reaches a server that is not managed yet. node/ supplies the database client.
#pragma once

#include <expected>
#include <functional>
#include <string>

#include "model/cluster.hpp"
#include "model/names.hpp"
#include "model/settings.hpp"
#include "node_files/former_server.hpp"
#include "settings/environment.hpp"
#include "setup/migration/remark.hpp"

namespace matriarch::setup {

// These functions connect to the server on `data_dir` through its socket, as the operating system user `postgres`.
struct LocalServers {
  std::function<model::Result<node_files::FormerServer>(const std::string& data_dir)> describe;
  // Creates or alters the agents' roles.
  std::function<model::Result<void>(const std::string& data_dir, const model::PostgresSettings& agents)> make_users;
  // For `doctor FILE`: this host's measurements, while the node of that file does not run.
  std::function<boost::json::object(const std::string& file, const model::Cluster& cluster)> examine = {};
  // For `migrate`: tests a node's programs and credentials, as the user and with the environment of its service.
  std::function<Remarks(const model::Settings& settings, const model::Cluster& cluster, const std::string& user,
                        const settings::Environment& environment)>
      try_start = {};
};

}  // namespace matriarch::setup
