// A node that is set up on this host by `create` or `join`: what may be said of it, its files, its service, and its
// first steps.
#pragma once

#include <boost/json.hpp>
#include <chrono>
#include <functional>
#include <optional>
#include <string>

#include "ctl/asking/arguments.hpp"
#include "ctl/context.hpp"
#include "host/node_service.hpp"
#include "setup/node_file.hpp"

namespace matriarch::ctl {

struct NodeOptions {
  std::optional<std::string> name, site, address, port, data_dir, bin_dir, memory;
  std::vector<std::string> tls_names;
  bool no_start = false, is_beside = false;

  void add_to(Arguments& arguments);
  // What the options leave open is taken from this host. Throws UsageError for a wrong option, Failure for what does
  // not fit this host.
  setup::Place place(const Arguments& arguments) const;
};

class NewNode {
 public:
  NewNode(Context& context, std::string cluster, setup::Place place)
      : context_(context), cluster_(std::move(cluster)), files_(cluster_), place_(std::move(place)) {}

  const host::Files& files() const { return files_; }
  const setup::Place& place() const { return place_; }

  // How a command for this node begins.
  std::string invocation() const;

  // Throws Failure when this host has a node that is in the way. Changes nothing.
  void check_host() const;
  // Prints the file, for a dry run. Passwords are not shown.
  void show(const boost::json::object& configuration);
  void write(const boost::json::object& configuration, const setup::Credentials& credentials);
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

  Context& context_;
  std::string cluster_;
  host::Files files_;
  setup::Place place_;
  std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
};

// Gives a cluster's first node the next ports that no node of this host has. `keeps_port` is for PostgreSQL's.
void choose_ports(setup::Place& place, bool keeps_port);
// Throws Failure if another node of this host has a port of that configuration, or somebody listens on one that is not
// PostgreSQL's. Vacancy looks at that one.
void check_ports(boost::json::object configuration);

// For NewNode::follow.
bool streams_or_leads(const boost::json::object& status);

// `given`, or else the address of the interface with the default route. Throws Failure if `given` is not this host's.
std::string address_of_this_host(const std::optional<std::string>& given);

// Matriarch's package brings no server, since it is also installed on applications' hosts. So a host without any gets
// Debian's now, except in a dry run. Throws Failure.
void install_missing_postgresql(Context& context, const setup::Place& place);
// Of the programs in its `bin_dir`; throws Failure when there are none.
int major_version_of(const setup::Place& place);
// Throws Failure if an earlier node has left its store here: that would wait for its former peers.
void check_store(const std::string& cluster);

// Throws Failure unless this is root: such a command writes to /etc and controls a service.
void require_root(const std::string& command);

}  // namespace matriarch::ctl
