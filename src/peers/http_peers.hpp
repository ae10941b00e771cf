#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "model/settings.hpp"
#include "net/http_client.hpp"
#include "ports/peers.hpp"

namespace matriarch::peers {

// Lives on one executor. `warn` gets one line when a member ceases to answer.
class HttpPeers : public ports::Peers {
 public:
  // `process`: what this one answers GET /matriarch/process with.
  HttpPeers(boost::asio::any_io_executor executor, std::shared_ptr<const model::Settings> settings, std::function<void(std::string)> warn,
            std::string process = {});
  void apply_settings(std::shared_ptr<const model::Settings> settings);

  boost::asio::awaitable<void> poll(std::vector<ports::PeerAddress> members, model::Milliseconds deadline,
                                    std::function<void(model::MemberName, model::PeerStatus)> on_answer,
                                    std::function<void(model::MemberName)> on_contact) override;
  boost::asio::awaitable<model::FailsafeRound> ask_failsafe(std::vector<ports::PeerAddress> members, std::string document,
                                                            model::Milliseconds deadline) override;
  std::shared_ptr<void> probe(ports::PeerAddress member, model::Milliseconds interval, std::function<void(Probe)> on_probe) override;
  boost::asio::awaitable<bool> loses_large_packets(ports::PeerAddress member, model::Milliseconds deadline) override;
  boost::asio::awaitable<bool> another_answers(ports::PeerAddress member, model::Milliseconds deadline) override;

  using Bodies = std::map<model::MemberName, std::string>;
  // GETs `path` of all at once; the bodies of those that answered 200 in time.
  boost::asio::awaitable<Bodies> read_all(std::vector<ports::PeerAddress> members, std::string path, model::Milliseconds deadline);
  // POSTs to `path` with the login. The body of a 200, or why there is none.
  boost::asio::awaitable<model::Result<std::string, std::string>> fetch(std::string api_url, std::string path, std::size_t longest, model::Milliseconds deadline);

 private:
  static constexpr std::size_t kMaxStatusDocument = 1u << 20;

  // What one member's URL is taken apart into.
  struct Target {
    net::Endpoint endpoint;
    std::string path;
  };
  model::Result<Target, std::string> take_apart(const std::string& api_url, const std::string& path) const;
  boost::asio::awaitable<net::NetResult<net::HttpResponse>> ask(std::string api_url, std::string path, net::HttpRequest request, model::Milliseconds timeout,
                                                                     std::function<void()> on_contact = nullptr, std::size_t longest = kMaxStatusDocument);
  boost::asio::awaitable<void> poll_one(ports::PeerAddress member, model::Milliseconds deadline, std::function<void(model::MemberName, model::PeerStatus)> on_answer,
                                        std::function<void(model::MemberName)> on_contact);
  boost::asio::awaitable<void> ask_one_failsafe(ports::PeerAddress member, std::string document, model::Milliseconds deadline, model::FailsafeRound* round);
  boost::asio::awaitable<void> read_one(ports::PeerAddress member, std::string path, model::Milliseconds deadline, Bodies* bodies);

  boost::asio::any_io_executor executor_;
  std::shared_ptr<const model::Settings> settings_;
  std::function<void(std::string)> warn_;
  std::string process_;
  std::set<model::MemberName> unreachable_;  // logged as such, and not heard since
  net::RenewedTls tls_;
  std::map<std::string, std::shared_ptr<net::HttpClient>> clients_;  // by scheme, host and port
};

}  // namespace matriarch::peers
