// A client of the API servers of Kubernetes.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/json.hpp>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "net/http_client.hpp"
#include "store/adapter.hpp"
#include "store/complaints.hpp"
#include "store/kubernetes/objects.hpp"

namespace matriarch::store::kubernetes {

struct ClientSettings {
  std::vector<net::TcpEndpoint> servers;  // of one API: the next one is asked when one does not answer
  std::string base_path = {};             // "/k8s/clusters/c-1", where the API is behind a proxy
  // One of the three: a file that is renewed while we run, a value of the Authorization header, or nothing.
  std::string token_file = {};
  std::string authorization = {};
  std::set<unsigned> retriable_codes = {};  // in addition to 500, 503 and 504
  // If set, the servers are asked directly and not through the service "kubernetes", whose address may lead to a server
  // that is gone. This TLS context checks their certificates only against the CA, without the name.
  std::optional<net::RenewedTls> bypass = {};
  Milliseconds user_timeout{0};  // TCP_USER_TIMEOUT; 0: the system's
};

struct Call {
  std::string method = "GET";
  std::string path = {};  // below /api/v1, unless it begins with a slash
  std::string body = {};
  std::string type = "application/json";
  // Repeat after a 403 too. For renewals: an API server that has just started may refuse a request that it grants at
  // the next attempt.
  bool repeats_forbidden = false;
};

struct Answer {
  unsigned status = 0;  // below 300, or a status about the object: 404, 409, 410, 422
  std::string body = {};
  // An earlier answer was lost: what was asked for may have been done then.
  bool was_repeated = false;
  bool is_good() const { return status < 300; }
  // For a write: somebody else has changed, created or removed the object since it was read.
  bool is_overtaken() const { return status == 409 || status == 404; }
};
// kRejected, for an answer whose status the caller does not handle.
StoreError refusal_of(const Answer& answer);

// The API servers, out of the Endpoints of the service "kubernetes": the addresses of the first subset that has a TCP
// port named "https". Their `tls` is left for the caller to set. Empty for any other document.
std::vector<net::TcpEndpoint> servers_in(std::string_view endpoints);

class Client : public std::enable_shared_from_this<Client> {
 public:
  Client(boost::asio::any_io_executor executor, ClientSettings settings, Report report);

  // Repeats the request until the deadline while it gets no answer, or a transient failure. kUnknown: it may have been
  // carried out.
  AsyncResult<Answer> call(Call call, Deadline deadline);
  // Nothing: there is no object at that path.
  AsyncResult<std::optional<Object>> read_object(std::string path, Deadline deadline);

  // Runs a watch until it ends. Returns the status and, for a refusal, the reason; nothing if the watch broke off or
  // timed out.
  boost::asio::awaitable<std::optional<Answer>> watch(std::string path, net::OnChunk on_chunk,
                                                      Milliseconds connect_timeout, Milliseconds idle_timeout,
                                                      net::OnSilence on_silence);

  boost::asio::any_io_executor executor() const { return executor_; }
  void tell(const std::string& trouble);
  void close();
  bool is_closed() const { return closed_; }

 private:
  struct Failed {
    StoreError error;
    bool may_pass = false;
    std::optional<Milliseconds> rest = {};  // the pause that the server asks for
  };
  using Attempt = std::expected<Answer, Failed>;

  boost::asio::awaitable<Attempt> ask(Call call, Milliseconds timeout);
  Attempt judge(const Call& call, const net::HttpResponse& response);
  net::HttpRequest request_of(const Call& call);
  std::string authorization();
  std::string why_unknown() const;
  const net::TcpEndpoint& endpoint() const { return settings_.servers[preferred_]; }
  net::HttpClient& server();
  void leave(const std::string& address);
  void look_for_servers();
  boost::asio::awaitable<void> find_servers();

  boost::asio::any_io_executor executor_;
  ClientSettings settings_;
  Complaints complaints_;
  std::map<std::string, std::unique_ptr<net::HttpClient>> clients_;  // by address
  std::size_t preferred_ = 0;
  std::string token_;
  std::optional<Clock::time_point> token_read_at_;
  const std::vector<net::TcpEndpoint> service_;  // asked last, for when all servers are gone
  std::optional<Clock::time_point> looked_at_;   // when the servers were last looked up
  bool is_looking_ = false;
  bool closed_ = false;
};

}  // namespace matriarch::store::kubernetes
