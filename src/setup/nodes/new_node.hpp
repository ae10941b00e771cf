// A node that `create` or `join` sets up on this host: its options, its files, its service and its startup.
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

  // The program's name, with -c if this node needs it.
  std::string invocation() const;

  // Throws Failure if this host has a conflicting node. Changes nothing.
  void check_host() const;
  // Shows the file without its passwords, and returns the document of a dry run.
  boost::json::object show(const boost::json::object& configuration);
  void write(const boost::json::object& configuration, const node_files::Credentials& credentials);
  void start_service();
  // Prints the node's steps until `is_done` accepts its response to GET /patroni. Throws Failure, with the cause, if
  // the node stops responding or makes no progress for a minute.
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

// Gives a cluster's first node the next ports that no node on this host uses. With `keeps_port`, PostgreSQL's port is
// not changed.
void choose_ports(node_files::Place& place, bool keeps_port);
// Throws Failure if another node on this host uses a port of this configuration, or if any process listens on one.
// Listeners on PostgreSQL's port are checked by Vacancy instead.
void check_ports(boost::json::object configuration);

// For NewNode::follow.
bool streams_or_leads(const boost::json::object& status);

// Matriarch's package does not depend on a server, because it is also installed on application hosts. A host without
// any PostgreSQL therefore gets Debian's now, except in a dry run. Throws Failure.
void install_missing_postgresql(Client& client, const node_files::Place& place);
// The major version of the binaries in `bin_dir`. Throws Failure if there are none.
int major_version_of(const node_files::Place& place);
// Throws Failure if an earlier node has left its store here, because that store would wait for its former peers.
void check_store(const std::string& cluster);

}  // namespace matriarch::setup
