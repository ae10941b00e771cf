#include "store/kubernetes/client.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <cctype>
#include <cstdint>
#include <fstream>
#include <iterator>
#include <optional>
#include <random>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "net/renewed_tls.hpp"
#include "store/attempts.hpp"

namespace matriarch::store::kubernetes {
namespace {

namespace asio = boost::asio;
namespace json = boost::json;

// Kubernetes renews a token when a fifth of its life is left, ten minutes at least.
constexpr std::chrono::seconds kTokenIsFreshFor{60};
constexpr std::chrono::seconds kServersAreKnownFor{60};
constexpr Milliseconds kLongestLook{5'000};
constexpr std::size_t kMostServers = 32;  // that were ever seen

// Retry-After in whole seconds. Its other form, a date, is ignored.
std::optional<Milliseconds> rest_asked_for(const net::HttpResponse& response) {
  const auto text = net::find_header(response.headers, "Retry-After");
  const std::int64_t seconds = text ? number_in(*text) : 0;
  if (seconds <= 0) return std::nullopt;
  return std::chrono::seconds(std::min<std::int64_t>(seconds, 3600));
}

// The server is overloaded or has lost its etcd, so another one is worth a try.
bool is_ailing(const net::HttpResponse& response) {
  return response.status == 429 || response.status >= 500;
}

std::optional<std::uint16_t> https_port_of(const json::value& subset) {
  for (const auto& port : model::array_at(subset, "ports")) {
    if (model::text_at(port, "name") != "https" || model::text_at(port, "protocol") != "TCP") continue;
    if (const auto number = model::field_at<std::uint16_t>(port, "port"); number > 0) return number;
  }
  return std::nullopt;
}

}  // namespace

StoreError refusal_of(const Answer& answer) {
  return {StoreFailure::kRejected, fmt::format("{} ({})", message_in(answer.body), answer.status)};
}

Client::Client(asio::any_io_executor executor, ClientSettings settings, Report report)
    : executor_(std::move(executor)),
      settings_(std::move(settings)),
      complaints_(std::move(report)),
      service_(settings_.servers) {}

void Client::close() {
  closed_ = true;
  clients_.clear();
}

// An address that is not used any more keeps its client: a request may be under way there.
net::HttpClient& Client::server() {
  auto& client = clients_[net::to_string(endpoint())];
  if (!client) {
    const net::ClientLimits limits{.max_body = kLargestAnswer, .tcp_user_timeout = settings_.user_timeout};
    client = std::make_unique<net::HttpClient>(executor_, endpoint(), limits);
  }
  return *client;
}

// Moves on from that server to the next, unless another request has done so already.
void Client::leave(const std::string& address) {
  if (closed_ || net::to_string(endpoint()) != address) return;
  server().close_idle_connections();
  preferred_ = (preferred_ + 1) % settings_.servers.size();
  looked_at_.reset();
}

// ---- credentials ---------------------------------------------------------------------------------------------------

// If the token file cannot be read, the previous token stays in use.
std::string Client::authorization() {
  if (settings_.token_file.empty()) return settings_.authorization;
  const auto now = Clock::now();
  if (!token_read_at_ || now - *token_read_at_ > kTokenIsFreshFor) {
    token_read_at_ = now;
    std::ifstream file(settings_.token_file);
    std::string token(64u << 10, '\0');  // no token is longer; a wrong file may be
    token.resize(static_cast<std::size_t>(file.read(token.data(), std::ssize(token)).gcount()));
    while (!token.empty() && std::isspace(static_cast<unsigned char>(token.back()))) token.pop_back();
    if (!token.empty()) token_ = std::move(token);
  }
  return token_.empty() ? "" : "Bearer " + token_;
}

// The API lets any client through the TLS handshake, and a 401 does not say what is wrong with a certificate. This adds
// what is known here.
std::string Client::why_unknown() const {
  const bool has_nothing = token_.empty() && settings_.authorization.empty() && !net::has_certificate(endpoint().tls);
  return has_nothing ? " (no token and no client certificate are configured)" : endpoint().tls.trouble();
}

net::HttpRequest Client::request_of(const Call& call) {
  net::HttpRequest request{.method = call.method,
                           .target = settings_.base_path + (call.path.starts_with('/') ? "" : "/api/v1/") + call.path,
                           .body = call.body};
  request.headers.push_back({"Accept", "application/json"});
  if (!call.body.empty()) request.headers.push_back({"Content-Type", call.type});
  if (auto who = authorization(); !who.empty()) request.headers.push_back({"Authorization", std::move(who)});
  return request;
}

// ---- one request ---------------------------------------------------------------------------------------------------

Client::Attempt Client::judge(const Call& call, const net::HttpResponse& response) {
  const unsigned status = response.status;
  const bool is_of_object = status == 404 || status == 409 || status == 410 || status == 422;
  if (status < 300 || is_of_object) return Answer{.status = status, .body = response.body};
  Failed failure{.error = {StoreFailure::kRejected, fmt::format("{} ({})", message_in(response.body), status)}};
  failure.rest = rest_asked_for(response);
  const bool is_busy = status == 429 || status == 503;  // returned before anything was done
  const bool is_passing = is_busy || status == 500 || status == 504 || settings_.retriable_codes.contains(status);
  failure.may_pass = is_passing || failure.rest.has_value();
  if (failure.may_pass) {
    const bool may_be_done = !is_busy && call.method != "GET";
    failure.error.failure = may_be_done ? StoreFailure::kUnknown : StoreFailure::kUnreachable;
    return std::unexpected(failure);
  }
  if (status == 401 || status == 403) failure.error.what += why_unknown();
  // The file may hold a newer token by now: read it again for the next attempt.
  if (status == 401) token_read_at_.reset();
  failure.may_pass = status == 401 || (status == 403 && call.repeats_forbidden);
  tell(failure.error.what);
  return std::unexpected(failure);
}

// Only for refusals, which need the operator. Other failures are transient.
void Client::tell(const std::string& trouble) {
  complaints_.say("Kubernetes refused a request: " + trouble);
}

asio::awaitable<Client::Attempt> Client::ask(Call call, Milliseconds timeout) {
  const auto self = shared_from_this();
  if (closed_) co_return std::unexpected(Failed{.error = {StoreFailure::kUnreachable, "closed"}});
  look_for_servers();
  const std::string address = net::to_string(endpoint());
  auto request = request_of(call);
  const auto response = co_await server().request(std::move(request), timeout);
  if (response && is_ailing(*response)) leave(address);
  if (response) co_return judge(call, *response);
  if (response.error().failure == net::NetFailure::kTls) complaints_.say(response.error().what);
  leave(address);
  const bool may_be_done = response.error().may_have_been_processed && call.method != "GET";
  const auto failure = may_be_done ? StoreFailure::kUnknown : StoreFailure::kUnreachable;
  co_return std::unexpected(Failed{.error = {failure, response.error().what}, .may_pass = true});
}

AsyncResult<Answer> Client::call(Call call, Deadline deadline) {
  const auto self = shared_from_this();
  for (FailedAttempts attempts;;) {
    auto copy = call;
    auto answer = co_await ask(std::move(copy), attempts.begin(time_left(deadline)));
    if (answer) {
      answer->was_repeated = attempts.may_be_done();
      co_return std::move(*answer);
    }
    const Failed& failure = answer.error();
    const auto pause = failure.rest.value_or(attempts.add(failure.error));
    if (!failure.may_pass || closed_ || time_left(deadline) <= pause) co_return std::unexpected(attempts.error());
    asio::steady_timer timer(executor_, pause);
    co_await timer.async_wait(asio::use_awaitable);
  }
}

AsyncResult<std::optional<Object>> Client::read_object(std::string path, Deadline deadline) {
  Call get{.path = std::move(path)};
  const auto answer = co_await call(std::move(get), deadline);
  if (!answer) co_return std::unexpected(answer.error());
  if (answer->status == 404) co_return std::nullopt;
  auto object = object_in(answer->body);
  if (!object) co_return failed(StoreFailure::kUnreachable, message_in(answer->body));
  co_return object;
}

asio::awaitable<std::optional<Answer>> Client::watch(std::string path, net::OnChunk on_chunk,
                                                     Milliseconds connect_timeout, Milliseconds idle_timeout,
                                                     net::OnSilence on_silence) {
  const auto self = shared_from_this();
  if (closed_) co_return std::nullopt;
  const std::string address = net::to_string(endpoint());
  const Call call{.path = std::move(path)};
  auto request = request_of(call);
  bool was_taken = false;
  net::OnSilence silence = [&was_taken, on_silence = std::move(on_silence)] {
    was_taken = true;
    return on_silence();
  };
  const auto response = co_await server().stream(std::move(request), std::move(on_chunk), connect_timeout, idle_timeout,
                                                 std::move(silence));
  if (!response) {
    // A watch that was accepted and then stayed silent is no reason to change the server.
    const bool is_quiet = was_taken && response.error().failure == net::NetFailure::kTimedOut;
    if (!is_quiet) leave(address);
    co_return std::nullopt;
  }
  if (is_ailing(*response)) leave(address);
  auto judged = judge(call, *response);
  if (judged) co_return std::move(*judged);
  co_return Answer{.status = response->status, .body = response->body};
}

// ---- bypassing the service -----------------------------------------------------------------------------------------

void Client::look_for_servers() {
  const bool is_due = !looked_at_ || Clock::now() - *looked_at_ > kServersAreKnownFor;
  if (!settings_.bypass || !is_due || is_looking_) return;
  looked_at_ = Clock::now();
  is_looking_ = true;
  asio::co_spawn(executor_, find_servers(), asio::detached);
}

// Runs in the background: no request waits for it. If it fails, the known servers stay in use.
asio::awaitable<void> Client::find_servers() {
  const auto self = shared_from_this();
  const Call call{.path = "namespaces/default/endpoints/kubernetes"};
  auto request = request_of(call);
  const auto response = co_await server().request(std::move(request), kLongestLook);
  is_looking_ = false;
  if (!response || closed_) co_return;
  if (response->status == 403) {
    settings_.bypass.reset();
    tell(
        "bypass_api_service needs permission to get the Endpoints \"kubernetes\" in the namespace \"default\"; using "
        "the Service instead");
    co_return;
  }
  auto found = servers_in(response->body);
  const bool has_room = clients_.size() + found.size() <= kMostServers;
  if (response->status != 200 || found.empty() || !has_room) co_return;
  // Shuffled, so that not all nodes ask the same server. The one in use stays in use if it is still listed.
  std::shuffle(found.begin(), found.end(), std::random_device());
  const std::string now = net::to_string(endpoint());
  for (auto& one : found) one.tls = *settings_.bypass;
  found.insert(found.end(), service_.begin(), service_.end());
  settings_.servers = std::move(found);
  const auto is_asked = [&](const net::TcpEndpoint& one) { return net::to_string(one) == now; };
  const auto asked = std::find_if(settings_.servers.begin(), settings_.servers.end() - 1, is_asked);
  const bool stays = asked != settings_.servers.end() - 1;
  preferred_ = stays ? static_cast<std::size_t>(asked - settings_.servers.begin()) : 0;
}

std::vector<net::TcpEndpoint> servers_in(std::string_view endpoints) {
  const auto document = model::read_json(endpoints);
  for (const auto& subset : model::array_at(document, "subsets")) {
    const auto port = https_port_of(subset);
    if (!port) continue;
    std::vector<net::TcpEndpoint> servers;
    for (const auto& address : model::array_at(subset, "addresses")) {
      const std::string ip = model::text_at(address, "ip");
      if (!ip.empty()) servers.push_back({.host = ip, .port = *port});
    }
    return servers;
  }
  return {};
}

}  // namespace matriarch::store::kubernetes
