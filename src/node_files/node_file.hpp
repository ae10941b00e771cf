// Generates the configuration of a cluster's first node, and of the nodes that join it.
#pragma once

#include <boost/json.hpp>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "host/ports.hpp"
#include "node_files/certificates.hpp"

namespace matriarch::node_files {

// What differs from node to node.
struct Place {
  std::string name;     // of the member
  std::string address;  // the address that other nodes use
  std::string data_dir, bin_dir;
  std::uint16_t port = 5432;
  std::vector<std::string> tls_names;  // for its certificate, in addition to the host's names
  std::int64_t memory = 0;             // bytes that it may use on a shared host; 0: all
  host::NodePorts other_ports = {};
  bool is_beside = false;  // its host may also run a node of another cluster
};

struct Passwords {
  std::string api, superuser, replication, rewind;
};
Result<std::string> make_password();
Result<Passwords> make_passwords();

// How soon an unreachable primary is replaced (docs/fast-failover.md).
enum class Pace { kCalm, kFast };

// The locale and encoding for initdb. If both are empty, the result is UTF-8 sorted by code point. If one is empty, it
// is chosen to match the other.
struct Language {
  std::string locale, encoding;
};
boost::json::array initdb_options(const Language& language);

// Replication is synchronous, and all network traffic is encrypted and verified.
boost::json::object first_node(const std::string& cluster, const Place& place, const Passwords& passwords,
                               Pace pace = Pace::kCalm);

// The configuration of another node of the same cluster. `peers` are members of the embedded store through which it can
// join. An empty `data_dir` or `bin_dir` is copied from `own`.
boost::json::object another_node(const boost::json::object& own, const Place& place, const boost::json::array& peers);
// Turns a result of another_node() into the first node of the DR site, which starts with this dynamic configuration.
void begin_second_site(boost::json::object& configuration, boost::json::object dynamic);
void set_memory(boost::json::object& configuration, const Place& place);
// Makes each member of a new cluster derive its parameters from its host. All members share one max_worker_processes:
// the first node's `cores` for queries, plus four for replication and extensions.
void derive_parameters(boost::json::object& configuration, int cores);
// Applies the settings of model/server_log.hpp that a new server of this version supports.
void log_and_watch_clients(boost::json::object& configuration, int major_version);
// In case pg_cron is loaded later: by default its jobs connect without a password, which our pg_hba refuses.
void let_cron_run_jobs(boost::json::object& configuration);
// If `address` is an IPv6 address, everything that listens on all IPv4 addresses also listens on IPv6.
void listen_on_kind_of(const std::string& address, boost::json::object& configuration);
// The ports that the configuration listens on.
std::set<std::uint16_t> ports_in(const boost::json::object& configuration);
// Changes PostgreSQL's port in the configuration.
void move_port(boost::json::object& configuration, std::uint16_t port);
// The configuration of a witness, which votes and has no data. It contains no PostgreSQL password.
boost::json::object witness(const boost::json::object& own, const Place& place, const boost::json::array& peers);

// What is written to the files that a configuration names.
struct Credentials {
  std::string certificate, key;
  Authority authority;  // the key is empty on a witness
};
std::map<std::string, std::string> credential_files(const boost::json::object& configuration,
                                                    const Credentials& credentials);

// Hides the passwords, so that the configuration can be shown before it is written.
boost::json::object without_passwords(boost::json::object configuration);

}  // namespace matriarch::node_files
