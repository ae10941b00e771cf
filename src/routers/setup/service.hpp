// A router and its router agent as two services of this host. Everything throws Failure.
#pragma once

#include <string>
#include <vector>

#include "client/changes.hpp"
#include "model/routers.hpp"
#include "routers/vocabulary.hpp"

namespace matriarch::routers {

// Not postgres, which Debian's package uses: on a node, anybody who broke into the router would have the data.
inline constexpr const char* kRouterUser = "matriarch-router";

class RouterService {
 public:
  // `way`: as in model::Router. It begins with the name of the package. "direct" has only a router agent.
  RouterService(Client& client, client::Changes& changes, std::string cluster, std::string way);

  std::string name() const;  // matriarch-main-pgbouncer
  // In a Pod of the chart, containers run the two programs through the scripts router.sh and follower.sh, and the
  // members know their poolers from the chart's values.
  bool is_in_pod() const;
  // Written by root, and read by the service.
  std::string file(std::string_view name) const;
  // Written by the router agent.
  std::string followed_file(std::string_view name = "followed") const;
  std::string run_directory() const;
  // Empty if the file does not exist.
  std::string read(std::string_view name) const;

  // Installs the package, and creates the services' user. Returns the program's path, which may be empty in a dry run.
  std::string install();
  void require_free(std::uint16_t port) const;
  // Returns whether its text has changed.
  bool write(std::string_view name, const std::string& text);

  struct Units {
    std::vector<std::string> router, agent;  // command lines; `agent` holds options of `generate`
    std::string of_router = {};              // more lines for the router's [Service] section
    bool agent_ends_connections = false;
  };
  // Afterwards both services run with the current files. A router is reloaded, and restarts only if its unit has
  // changed.
  void run(const Units& units, const model::Router& router);
  void remove();

 private:
  bool put(const std::string& path, const std::string& text, mode_t mode);
  std::vector<std::string> agent_line(const Units& units, const model::Router& router);
  void try_ending_connections(const Units& units) const;
  void bring_up(const std::string& unit, bool is_outdated);

  Client& client_;
  client::Changes& changes_;
  std::string cluster_, way_, program_;
  bool has_new_files_ = false;
};

}  // namespace matriarch::routers
