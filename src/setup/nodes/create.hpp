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
  std::string recovery;  // the requested recovery, as the user typed it
  bool from_backup = false, is_drill = false, may_empty_unlogged = false;
  std::optional<node_files::Pace> pace;
  std::optional<node_files::Language> language;
  NodeOptions node;
  node_files::Place place;
};

// Makes the running cluster use the repository in the options. Returns whether anything has changed.
using SetUpBackups = std::function<bool(bool may_restart)>;

// If the host already has its node, only compares that node with the options. Returns the document for --json. Throws
// Failure.
boost::json::object create(Client& client, const CreateOptions& options, const LocalServers& servers,
                           const SetUpBackups& set_up_backups);

}  // namespace matriarch::setup
