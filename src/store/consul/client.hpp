// A client of Consul's HTTP API. It usually talks to Consul's agent on this host, which passes requests on to the
// servers.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/json.hpp>
#include <memory>
#include <string>
#include <vector>

#include "net/http_client.hpp"
#include "store/adapter.hpp"
#include "store/complaints.hpp"
#include "store/consul/wire.hpp"

namespace matriarch::store::consul {

struct ClientSettings {
  net::Endpoint endpoint;
  std::string token = {};
  std::string datacenter = {};  // empty: the agent's own
};

struct Call {
  std::string method = "GET";
  std::string path = {};                     // below /v1
  std::vector<std::string> parameters = {};  // "index=5"
  std::string body = {};
};

struct Answer {
  unsigned status = 0;  // below 300, 404 or 409
  std::string body = {};
  std::int64_t index = 0;  // where a blocking query continues
  // An earlier answer was lost: what was asked for may have been done then.
  bool was_repeated = false;
};

class Client : public std::enable_shared_from_this<Client> {
 public:
  Client(boost::asio::any_io_executor executor, ClientSettings settings, Report report);

  // Repeats the request until the deadline while it gets no answer. kUnknown: Consul may have carried it out.
  AsyncResult<Answer> call(Call call, Deadline deadline);
  AsyncResult<Committed> transaction(boost::json::array operations, Deadline deadline);
  // The result of GET /v1/kv/...: the keys, and the index from which a blocking query continues.
  struct Keys {
    std::vector<KeyValue> all;
    std::int64_t index = 0;
  };
  static StoreResult<Keys> keys_of(const StoreResult<Answer>& answer);
  // Sends the request once, and gives it the whole `timeout`: for blocking queries.
  AsyncResult<Answer> ask(Call call, Milliseconds timeout);

  const std::string& token() const { return settings_.token; }
  void set_token(const std::string& token) { settings_.token = token; }
  boost::asio::any_io_executor executor() const { return executor_; }
  void complain(const std::string& words) { complaints_.say(words); }
  void close() { http_.reset(); }

 private:
  net::HttpRequest request_of(const Call& call) const;
  void tell(const StoreError& error);

  boost::asio::any_io_executor executor_;
  ClientSettings settings_;
  Complaints complaints_;
  std::unique_ptr<net::HttpClient> http_;
};

// "/service/demo/" -> "service/demo/": Consul's keys begin without a slash.
std::string without_slash(std::string prefix);
// "service/demo/leader" -> "kv/service/demo/leader", percent-encoded.
std::string path_of_key(std::string_view key);

}  // namespace matriarch::store::consul
