// This member as a service in Consul's catalogue, and so in its DNS: primary.demo.service.consul. Nothing here decides
// anything, and a failure is tried again until it succeeds.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/json.hpp>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "model/cluster.hpp"
#include "store/consul/client.hpp"

namespace matriarch::store::consul {

struct ServiceSettings {
  bool is_wanted = false;
  std::string scope, member;
  std::vector<std::string> tags = {};
  std::string check_interval = "5s";
  std::string tls_server_name = {};
  Milliseconds gone_after{150'000};  // Consul deregisters the service when its check has failed this long
};

// "My_Cluster.1" -> "my-cluster-1": what DNS allows.
std::string service_name(std::string_view scope);

// The body of a registration; empty for a member that is not in service.
boost::json::object registration_of(const model::Member& member, const ServiceSettings& settings);

class Service : public std::enable_shared_from_this<Service> {
 public:
  Service(std::shared_ptr<Client> client, ServiceSettings settings);

  void apply(ServiceSettings settings);
  void follow(const model::Member& member);
  void stop();

 private:
  // What is registered. A change of any field registers the service again: a new session may mean that Consul has lost
  // it, and Consul's agent maintains a service with the token that registered it.
  struct Entry {
    std::string registration;  // "": not in the catalogue
    std::int64_t session = 0;
    std::string token = {};
    bool operator==(const Entry&) const = default;
  };

  void want(Entry entry);
  boost::asio::awaitable<void> catch_up();
  Call call_for(const std::string& registration) const;

  std::shared_ptr<Client> client_;
  ServiceSettings settings_;
  std::optional<Entry> wanted_, registered_;
  boost::asio::steady_timer rest_;
  bool is_busy_ = false;
};

}  // namespace matriarch::store::consul
