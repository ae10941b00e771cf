// The addresses behind the members' names. HAProxy looks a name up only when it starts, and its own resolver reads no
// /etc/hosts. So a followed file has addresses, and changes with them.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <map>
#include <memory>

#include "ctl/context.hpp"
#include "ctl/routing/members.hpp"

namespace matriarch::ctl {

class Addresses {
 public:
  using ByName = std::map<std::string, std::string>;
  Addresses(Context& context, ByName known);

  // It waits only for a name that it has never looked up. One that no longer resolves keeps its last address.
  ByName of(const RoutedCluster& cluster);

 private:
  struct Name {
    std::string address;
    bool is_asked = false, was_answered = false;
    std::chrono::steady_clock::time_point due{};
  };
  void look_up(const std::string& host, const std::shared_ptr<Name>& name);

  Context& context_;
  boost::asio::ip::tcp::resolver resolver_;
  std::map<std::string, std::shared_ptr<Name>> names_;
};

// From which address of this host a connection to `server` comes.
struct Source {
  std::string address;
  bool is_same_host = false;
};
std::optional<Source> source_towards(Context& context, const model::HostPort& server);

}  // namespace matriarch::ctl
