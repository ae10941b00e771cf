// Exhibitor runs next to the ZooKeeper servers, and reports their addresses.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "net/http_client.hpp"

namespace matriarch::store::zookeeper {

struct ExhibitorSettings {
  std::vector<std::string> hosts;  // none: it is not used
  std::uint16_t port = 0;
  std::chrono::milliseconds poll_interval{300'000};
  net::RenewedTls tls = nullptr;  // of the servers; Exhibitor itself speaks plain HTTP
};

class Exhibitor {
 public:
  Exhibitor(boost::asio::any_io_executor executor, ExhibitorSettings settings);

  bool is_used() const { return !settings_.hosts.empty(); }
  bool is_due() const { return is_used() && std::chrono::steady_clock::now() >= next_; }
  // Nothing: nobody answered.
  boost::asio::awaitable<std::optional<std::vector<net::TcpEndpoint>>> ask();
  void close() { http_.reset(); }  // ends an ask() that is under way

 private:
  boost::asio::any_io_executor executor_;
  ExhibitorSettings settings_;
  std::vector<std::string> known_;  // hosts of the last answer
  std::chrono::steady_clock::time_point next_;
  std::unique_ptr<net::HttpClient> http_;
};

// {"servers":["b","a"],"port":2181} -> a:2181, b:2181; nothing for any other text.
std::optional<std::vector<net::TcpEndpoint>> servers_in(std::string_view answer, const net::RenewedTls& tls = nullptr);

}  // namespace matriarch::store::zookeeper
