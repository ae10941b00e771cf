// What a follower is told to keep true.
#pragma once

#include <functional>

#include "model/routers.hpp"
#include "routers/cluster_monitor.hpp"

namespace matriarch::routers {

// What only a follower knows of a router's file.
struct Learnt {
  std::optional<std::vector<model::AdmissionRule>> admission;  // nothing: it admits every address
  PoolerDuties duties;
};
// The text of a file at this moment, for that cluster.
using Render = std::function<model::Result<std::string>(ClusterMonitor&, const Learnt&)>;

struct Following {
  std::optional<model::RouterKind> router;  // nothing: the file is no router's
  bool is_listed = false;                   // in matriarch.routers
  Render render;
  std::string output;
  std::function<model::Result<void>()> reload;
  std::optional<std::string> remember;
  // With this file it admits clients as pg_hba does, and `clients`. It is PgBouncer's auth_hba_file.
  std::optional<std::string> hba;
  std::vector<model::Network> clients;
  bool is_only_for_its_host = false;
  // Of PgBouncer.
  std::optional<std::string> console, users;
  std::string own_users;  // the lines of its own two logins
  std::optional<model::PoolMode> pool;
  std::uint16_t port = 0;
  std::vector<std::string> readers;  // databases that lead to standbys
};

}  // namespace matriarch::routers
