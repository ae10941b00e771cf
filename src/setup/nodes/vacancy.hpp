// Frees the port and the data directory for a new node. After `apt install`, both belong to Debian's empty default
// cluster.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "host/debian_cluster.hpp"
#include "setup/nodes/new_node.hpp"

namespace matriarch::setup {

class Vacancy {
 public:
  // Throws Failure unless both are free, or held by an empty cluster. Changes nothing.
  // `may_take_over`: a server that is in use could become the node.
  // `ours`: an entry of the data directory that an earlier attempt may have left.
  Vacancy(const node_files::Place& place, bool may_take_over, std::string_view ours = {});

  // For a dry run: prints which of Debian's clusters clear() would set aside.
  void tell(Client& client) const;
  // Afterwards the port is free, and the directory is empty and owned by the service's user.
  void clear(NewNode& node) const;

 private:
  std::string data_dir_;
  std::vector<std::pair<host::DebianCluster, std::string>> unused_;  // each with its new name
};

}  // namespace matriarch::setup
