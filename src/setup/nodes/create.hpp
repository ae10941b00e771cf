// The first node of a cluster, on this host.
#pragma once

#include <functional>

#include "node_files/backup_repository.hpp"
#include "setup/local_servers.hpp"
#include "setup/nodes/new_node.hpp"

namespace matriarch::setup {

struct CreateOptions {
  std::string cluster = "main";
  std::optional<std::string> from;
  std::optional<node_files::Repository> repository;
  std::string stanza;
  boost::json::object target, vip;
  std::string recovery;  // which data was asked for, as it was typed
  bool from_backup = false, is_drill = false, may_empty_unlogged = false;
  std::optional<node_files::Pace> pace;
  std::optional<node_files::Language> language;
  NodeOptions node;
  node_files::Place place;
};

// Has the running cluster use the repository of the options. Returns whether anything has changed.
using SetUpBackups = std::function<bool(bool may_restart)>;

// On a host that has its node already, it only compares that with the options. Returns the document for --json.
// Throws Failure.
boost::json::object create(Client& client, const CreateOptions& options, const LocalServers& servers,
                           const SetUpBackups& set_up_backups);

}  // namespace matriarch::setup
