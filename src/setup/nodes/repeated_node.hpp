// `create` or `join` on a host that already has its node, as when a deployment tool repeats the command.
#pragma once

#include "setup/nodes/new_node.hpp"

namespace matriarch::setup {

// Everything throws Failure.
class RepeatedNode {
 public:
  // Makes `file` the client's configuration, and compares it with the options that were given.
  RepeatedNode(Client& client, std::string file, const NodeOptions& options, node_files::Place place);

  bool is_witness() const { return client_.settings().postgresql.data_dir.empty(); }
  void require_same(std::string_view what, const std::string& wanted, const std::string& present) const;
  // Like require_same(), but the error also explains how to add a second node.
  void require_cluster(const std::string& wanted, const std::string& present) const;
  // Starts the service, which an earlier attempt may not have reached. True if it was started now.
  bool start();
  // Reports that the node already exists, and returns the document for --json.
  boost::json::object tell(bool has_changed) const;

 private:
  Client& client_;
  std::string file_;
  node_files::Place place_;
  bool may_start_;
};

}  // namespace matriarch::setup
