// What a router agent is told to keep up to date.
#pragma once

#include <functional>

#include "model/routers.hpp"
#include "routers/cluster_monitor.hpp"

namespace matriarch::routers {

// The inputs to a router's file that only a running router agent knows.
struct Learnt {
  std::optional<std::vector<model::AdmissionRule>> admission;  // nullopt: every address is admitted
  PoolerDuties duties;
};
// The text of a file at this moment, for that cluster.
using Render = std::function<model::Result<std::string>(ClusterMonitor&, const Learnt&)>;

struct Following {
  std::optional<model::RouterKind> router;  // nullopt: the file does not belong to a router
  bool is_listed = false;                   // in matriarch.routers
  Render render;
  std::string output;
  std::function<model::Result<void>()> reload;
  std::optional<std::string> remember;
  // If set, the router admits the clients that pg_hba admits, and `clients`. For PgBouncer, this is its auth_hba_file.
  std::optional<std::string> hba;
  std::vector<model::Network> clients;
  bool is_only_for_its_host = false;
  // For PgBouncer only.
  std::optional<std::string> console, users;
  std::string own_users;  // the auth_file lines of its own two users
  std::optional<model::PoolMode> pool;
  std::uint16_t port = 0;
  std::vector<std::string> readers;  // databases that point to standbys
};

}  // namespace matriarch::routers
