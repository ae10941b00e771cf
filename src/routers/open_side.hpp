// Which cluster a router points to: its own, or the other cluster while an import has made its own the inactive side.
#pragma once

#include "routers/cluster_monitor.hpp"
#include "routers/written_file.hpp"

namespace matriarch::routers {

class OpenSide {
 public:
  // The state is kept in two files whose names begin with `path`, so that it outlives the router's own cluster.
  OpenSide(Client& client, ClusterMonitor& own, const std::string& path);

  // Call it before each use of monitor(). `users` is for ClusterMonitor::refresh().
  model::Result<void> refresh(const std::string& users);
  ClusterMonitor& monitor() { return route_.is_closed && other_ ? *other_ : own_; }

 private:
  model::Result<void> take(const model::ImportRoute& route);

  Client& client_;
  ClusterMonitor& own_;
  std::string authority_path_;
  KeptFile memory_, authority_;
  model::ImportRoute route_;
  std::optional<ClusterMonitor> other_;
};

}  // namespace matriarch::routers
