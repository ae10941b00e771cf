// A node that is set up on this host by `create` or `join`: what may be said of it, its files, its service, and its
// first steps.
#pragma once

#include <boost/json.hpp>
#include <chrono>
#include <functional>
#include <optional>
#include <string>

#include "host/node_service.hpp"
#include "node_files/node_file.hpp"
#include "setup/vocabulary.hpp"

namespace matriarch::setup {

struct NodeOptions {
  std::optional<std::string> name, site, address, port, data_dir, bin_dir, memory;
  std::vector<std::string> tls_names;
  bool no_start = false, is_beside = false;
};

class NewNode {
 public:
  NewNode(Client& client, std::string cluster, node_files::Place place)
      : client_(client), cluster_(std::move(cluster)), files_(cluster_), place_(std::move(place)) {}

  const host::Files& files() const { return files_; }
  const node_files::Place& place() const { return place_; }

  // How a command for this node begins.
  std::string invocation() const;

  // Throws Failure when this host has a node that is in the way. Changes nothing.
  void check_host() const;
  // Shows the file without its passwords, and returns the document of a dry run.
  boost::json::object show(const boost::json::object& configuration);
  void write(const boost::json::object& configuration, const node_files::Credentials& credentials);
  void start_service();
  // Prints the node's steps until `is_done` accepts its answer to GET /patroni. Throws Failure, with the cause, if it
  // falls silent or makes no step for a minute.
  using IsDone = std::function<bool(const boost::json::object& status)>;
  void follow(const IsDone& is_done);
  // Prints the parameters that its agent has derived from this host.
  void tell_derived_parameters();
  // "3.2 s  TEXT"
  void say(const std::string& text);
  boost::json::object document() const;

 private:
  struct News {
    std::string progress, trouble;
  };
  News news(const std::string& url);

  Client& client_;
  std::string cluster_;
  host::Files files_;
  node_files::Place place_;
  std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
};

// Gives a cluster's first node the next ports that no node of this host has. `keeps_port` is for PostgreSQL's.
void choose_ports(node_files::Place& place, bool keeps_port);
// Throws Failure if another node of this host has a port of that configuration, or somebody listens on one that is not
// PostgreSQL's. Vacancy looks at that one.
void check_ports(boost::json::object configuration);

// For NewNode::follow.
bool streams_or_leads(const boost::json::object& status);

// Matriarch's package brings no server, since it is also installed on applications' hosts. So a host without any gets
// Debian's now, except in a dry run. Throws Failure.
void install_missing_postgresql(Client& client, const node_files::Place& place);
// Of the programs in its `bin_dir`; throws Failure when there are none.
int major_version_of(const node_files::Place& place);
// Throws Failure if an earlier node has left its store here: that would wait for its former peers.
void check_store(const std::string& cluster);

}  // namespace matriarch::setup
