#include "client/member_calls.hpp"

#include <fmt/format.h>
#include <map>
#include <optional>

#include "client/actor.hpp"
#include "client/store_members.hpp"
#include "model/authorship.hpp"
#include "model/json_text.hpp"
#include "model/version.hpp"
#include "model/visible_text.hpp"
#include "net/basic_auth.hpp"
#include "net/http_client.hpp"
#include "net/http_url.hpp"

namespace matriarch::client {
namespace {

constexpr int kTries = 4;
constexpr std::size_t kMostKept = 64;

// `insecure` gives up the host's name, and the authority too unless we have a certificate of our own (as in patronictl).
net::TlsClientSettings tls_settings(const model::Settings& settings, bool asked_insecure) {
  const bool insecure = asked_insecure || settings.ctl.insecure;
  const bool verify = !insecure || !settings.ctl.certfile.empty();
  const std::string& cafile = settings.api_authority();
  return {.verify = verify,
          .verify_host = !insecure,
          .cafile = verify ? cafile : "",
          .certfile = settings.ctl.certfile,
          .keyfile = settings.ctl.keyfile,
          .keyfile_password = settings.ctl.keyfile_password};
}

net::NetError bad_url(const std::string& url) {
  return {.failure = net::NetFailure::kProtocol, .what = url.empty() ? "the member has no api_url" : fmt::format("invalid api_url {}", url)};
}

class HttpCalls final : public MemberCalls {
 public:
  HttpCalls(boost::asio::any_io_executor executor, const model::Settings& settings, bool insecure)
      : executor_(std::move(executor)), tls_settings_(tls_settings(settings, insecure)) {
    const auto& own = settings.ctl.username.empty() ? std::pair(settings.restapi.username, settings.restapi.password)
                                                    : std::pair(settings.ctl.username, settings.ctl.password);
    if (!own.first.empty()) authorization_ = net::make_basic_auth({own.first, own.second});
  }

  boost::asio::awaitable<net::NetResult<net::HttpResponse>> call(Call call) override {
    const auto url = net::parse_http_url(call.api_url, 8008);
    if (!url) co_return std::unexpected(bad_url(call.api_url));
    // Who follows a member asks ten times a second, and a handshake costs both sides more than the answer. Nothing else
    // takes a kept connection: had the member closed it, nobody would know whether the request was carried out.
    const bool keeps = call.method == "GET";
    const auto kept = keeps ? kept_.find(call.api_url) : kept_.end();
    const auto client = kept != kept_.end() ? kept->second : client_for(*url, call.authority);
    if (!client) co_return std::unexpected(client.error());
    if (keeps && kept_.size() >= kMostKept) kept_.clear();
    if (keeps) kept_[call.api_url] = *client;
    const bool repeatable = call.method == "GET" || call.method == "DELETE";
    for (int attempt = 1;; ++attempt) {
      net::HttpRequest request{.method = call.method, .target = "/" + call.endpoint, .headers = headers_for(call), .body = call.body};
      auto result = co_await (*client)->request(std::move(request), call.timeout);
      if (!result && result.error().failure == net::NetFailure::kTls) kept_.erase(call.api_url);  // the files may be new
      const bool again = !result && attempt < kTries && result.error().failure != net::NetFailure::kTimedOut &&
                         (repeatable || !result.error().may_have_been_processed);
      if (!again) co_return result;
    }
  }

 private:
  net::NetResult<std::shared_ptr<net::HttpClient>> client_for(const net::HttpUrl& url, const std::string& authority) const {
    net::TcpEndpoint endpoint{.host = url.host, .port = url.port};
    if (url.is_tls) {
      auto tls = net::make_client_context(authority.empty() ? tls_settings_ : net::TlsClientSettings{.cafile = authority});
      if (!tls) return std::unexpected(tls.error());
      endpoint.tls = *tls;
    }
    return std::make_shared<net::HttpClient>(executor_, endpoint);
  }

  // Whoever can write a member's key says where its API is: the password goes out with what needs it alone.
  std::vector<net::Header> headers_for(const Call& call) const {
    std::vector<net::Header> headers{{"User-Agent", fmt::format("Matriarch/{}", model::kVersion)}};
    if (!authorization_.empty() && (call.method != "GET" || call.with_login)) headers.push_back({"Authorization", authorization_});
    if (call.method != "GET") headers.push_back({model::kActorHeader, own_actor()});
    return headers;
  }

  boost::asio::any_io_executor executor_;
  net::TlsClientSettings tls_settings_;
  std::string authorization_;
  std::map<std::string, std::shared_ptr<net::HttpClient>> kept_;
};

}  // namespace

std::unique_ptr<MemberCalls> make_member_calls(boost::asio::any_io_executor executor, const model::Settings& settings, bool insecure) {
  return std::make_unique<HttpCalls>(std::move(executor), settings, insecure);
}

boost::json::object object_in(const CallResult& answer) {
  return answer ? model::read_json_object(answer->body) : boost::json::object();
}

std::optional<boost::json::object> object_if_ok(const CallResult& answer) {
  const auto document = answer && answer->status == 200 ? model::read_json(answer->body) : std::nullopt;
  return document && document->is_object() ? std::optional(document->get_object()) : std::nullopt;
}

std::string describe(const CallResult& result) {
  if (!result) return without_request(result.error().what);
  return fmt::format("status code={}, ({})", result->status, model::on_one_line(result->body));
}

}  // namespace matriarch::client
