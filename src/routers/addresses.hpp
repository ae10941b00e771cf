// Resolves host names. HAProxy resolves a name only when it starts, and its own resolver does not read /etc/hosts.
// PgBouncer accepts no host name in its pg_hba. So the router agent writes addresses, and updates the file when they
// change.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <map>
#include <memory>
#include <set>

#include "routers/members.hpp"
#include "routers/vocabulary.hpp"

namespace matriarch::routers {

// Both methods wait only for a name that was never looked up. A name that no longer resolves keeps its last addresses.
class Addresses {
 public:
  using ByName = std::map<std::string, std::string>;
  // `period`: a name is looked up again after that time.
  Addresses(Client& client, model::Milliseconds period, const ByName& known = {});

  // One address for each of the members' host names.
  ByName of(const RoutedCluster& cluster);
  // All addresses of each name that resolves, sorted.
  std::map<std::string, std::set<std::string>> all_of(const std::set<std::string>& hosts);

 private:
  struct Name {
    std::string chosen;
    std::set<std::string> all = {};
    bool is_asked = false, was_answered = false;
    std::chrono::steady_clock::time_point due{};
  };
  void look_up(const std::set<std::string>& hosts);

  Client& client_;
  model::Milliseconds period_;
  boost::asio::ip::tcp::resolver resolver_;
  std::map<std::string, std::shared_ptr<Name>> names_;
};

// The address of this host from which a connection to `server` originates.
struct Source {
  std::string address;
  bool is_same_host = false;
};
std::optional<Source> source_towards(boost::asio::io_context& io, const model::HostPort& server);

}  // namespace matriarch::routers
