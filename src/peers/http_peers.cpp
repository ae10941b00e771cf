#include "peers/http_peers.hpp"

#include <fmt/format.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/deferred.hpp>
#include <boost/asio/experimental/parallel_group.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <charconv>
#include <vector>

#include "net/basic_auth.hpp"
#include "net/http_url.hpp"
#include "net/probe.hpp"
#include "peers/status.hpp"

namespace matriarch::peers {

namespace asio = boost::asio;

namespace {

constexpr std::size_t kMaxClients = 64;  // members come and go; their connections are not kept for ever

// All at once; returns when the last one ended.
asio::awaitable<void> all_of(asio::any_io_executor executor, std::vector<asio::awaitable<void>> work) {
  using Operation = decltype(asio::co_spawn(executor, std::declval<asio::awaitable<void>>(), asio::deferred));
  std::vector<Operation> operations;
  for (auto& one : work) operations.push_back(asio::co_spawn(executor, std::move(one), asio::deferred));
  if (operations.empty()) co_return;
  co_await asio::experimental::make_parallel_group(std::move(operations)).async_wait(asio::experimental::wait_for_all(), asio::use_awaitable);
}

// As Patroni's members know each other: who has no certificate of its own verifies nobody's, and nobody verifies the host,
// since a member may publish an address that its certificate does not name.
net::TlsClientSettings tls_settings(const model::CtlSettings& ctl) {
  const bool verify = !ctl.certfile.empty();
  return {.verify = verify, .verify_host = false, .cafile = verify ? ctl.cacert : "", .certfile = ctl.certfile, .keyfile = ctl.keyfile,
          .keyfile_password = ctl.keyfile_password};
}

}  // namespace

HttpPeers::HttpPeers(asio::any_io_executor executor, std::shared_ptr<const model::Settings> settings, std::function<void(std::string)> warn, std::string process)
    : executor_(std::move(executor)), warn_(std::move(warn)), process_(std::move(process)) {
  apply_settings(std::move(settings));
}

void HttpPeers::apply_settings(std::shared_ptr<const model::Settings> settings) {
  settings_ = std::move(settings);
  auto context = net::RenewedTls::open(tls_settings(settings_->ctl));
  if (context) {
    tls_ = *context;
  } else {
    warn_("cannot connect to members that use TLS: " + context.error().what);
    tls_ = nullptr;
  }
  clients_.clear();
}

model::Result<HttpPeers::Target, std::string> HttpPeers::take_apart(const std::string& api_url, const std::string& path) const {
  const auto url = net::parse_http_url(api_url, 8008);
  if (!url) return std::unexpected("'" + api_url + "' is not an HTTP URL");
  if (url->is_tls && !tls_) return std::unexpected(std::string("TLS is not usable"));
  net::TcpEndpoint endpoint{.host = url->host, .port = url->port, .tls = url->is_tls ? tls_ : net::RenewedTls()};
  return Target{.endpoint = endpoint, .path = path.empty() ? url->target : path};
}

asio::awaitable<net::NetResult<net::HttpResponse>> HttpPeers::ask(std::string api_url, std::string path, net::HttpRequest request, model::Milliseconds timeout,
                                                                        std::function<void()> on_contact, std::size_t longest) {
  auto target = take_apart(api_url, path);
  if (!target) co_return std::unexpected(net::NetError{.failure = net::NetFailure::kProtocol, .what = target.error()});
  const auto& tcp = std::get<net::TcpEndpoint>(target->endpoint);
  const std::string key = fmt::format("{}{}:{} {}", tcp.tls ? "s:" : "", tcp.host, tcp.port, longest);
  if (clients_.size() > kMaxClients) clients_.clear();
  auto& kept = clients_[key];
  if (!kept) kept = std::make_shared<net::HttpClient>(executor_, target->endpoint, net::ClientLimits{.max_body = longest});
  const auto client = kept;  // outlives a change of settings
  request.target = target->path;
  // Whoever can write a member's key says where its API is: the password goes out with what needs it alone.
  if (!settings_->ctl.username.empty() && request.method != "GET") {
    net::BasicCredentials credentials{.username = settings_->ctl.username, .password = settings_->ctl.password};
    request.headers.push_back({"Authorization", net::make_basic_auth(credentials)});
  }
  const auto began = std::chrono::steady_clock::now();
  auto answer = co_await client->request(request, timeout, on_contact);
  const auto left = timeout - std::chrono::duration_cast<model::Milliseconds>(std::chrono::steady_clock::now() - began);
  if (answer || answer.error().failure != net::NetFailure::kClosed || left.count() <= 0) co_return answer;
  // A host that has booted resets the connections from before. All that members ask each other can be asked twice.
  client->close_idle_connections();
  co_return co_await client->request(std::move(request), left, std::move(on_contact));
}

asio::awaitable<void> HttpPeers::poll_one(ports::PeerAddress member, model::Milliseconds deadline,
                                          std::function<void(model::MemberName, model::PeerStatus)> on_answer,
                                          std::function<void(model::MemberName)> on_contact) {
  net::HttpRequest request;
  std::string as_published;
  const auto had_contact = std::make_shared<bool>(false);
  std::function<void()> note_contact = [had_contact, on_contact, name = member.name] {
    *had_contact = true;
    if (on_contact) on_contact(name);
  };
  auto response = co_await ask(member.api_url, as_published, std::move(request), deadline, std::move(note_contact));
  model::PeerStatus status;
  if (response) {
    status = parse_status(response->body);
    unreachable_.erase(member.name);
  } else {
    const auto failure = response.error().failure;
    status.error = response.error().what;
    status.silent = !*had_contact && (failure == net::NetFailure::kTimedOut || failure == net::NetFailure::kUnreachable);
    if (unreachable_.size() > kMaxClients) unreachable_.clear();
    if (unreachable_.insert(member.name).second) warn_(fmt::format("Request failed to {}: GET {} ({})", member.name, member.api_url, status.error));
  }
  on_answer(member.name, std::move(status));
}

asio::awaitable<void> HttpPeers::poll(std::vector<ports::PeerAddress> members, model::Milliseconds deadline,
                                      std::function<void(model::MemberName, model::PeerStatus)> on_answer,
                                      std::function<void(model::MemberName)> on_contact) {
  std::vector<asio::awaitable<void>> work;
  for (auto& member : members) work.push_back(poll_one(std::move(member), deadline, on_answer, on_contact));
  co_await all_of(executor_, std::move(work));
}

std::shared_ptr<void> HttpPeers::probe(ports::PeerAddress member, model::Milliseconds interval, std::function<void(Probe)> on_probe) {
  const auto url = net::parse_http_url(member.api_url, 8008);
  if (!url) return nullptr;  // it is never reached
  return net::start_probing(executor_, {.host = url->host, .port = url->port}, interval, [tell = std::move(on_probe)](net::ProbeOutcome outcome) {
    tell(outcome == net::ProbeOutcome::kAcknowledged ? Probe::kTaken : outcome == net::ProbeOutcome::kRefused ? Probe::kRefused : Probe::kUnanswered);
  });
}

asio::awaitable<bool> HttpPeers::loses_large_packets(ports::PeerAddress member, model::Milliseconds deadline) {
  constexpr std::size_t kWithinHeaderLimits = 6'000;
  const std::string path = "/liveness";
  net::HttpRequest large, small;
  large.headers.push_back({"Padding", std::string(kWithinHeaderLimits, 'x')});
  const auto to_large = co_await ask(member.api_url, path, std::move(large), deadline);
  if (to_large || to_large.error().failure != net::NetFailure::kTimedOut) co_return false;
  const auto to_small = co_await ask(member.api_url, path, std::move(small), deadline);
  co_return to_small.has_value();
}

asio::awaitable<void> HttpPeers::ask_one_failsafe(ports::PeerAddress member, std::string document, model::Milliseconds deadline, model::FailsafeRound* round) {
  net::HttpRequest request{.method = "POST", .headers = {{"Content-Type", "application/json"}}, .body = std::move(document)};
  std::string path = "/failsafe";
  auto response = co_await ask(member.api_url, std::move(path), std::move(request), deadline);
  const bool accepted = response && response->status == 200 && response->body == "Accepted";
  if (!accepted) {
    round->accepted = false;
    round->refused_by = fmt::format("{} ({})", member.name, response ? response->body : response.error().what);
    co_return;
  }
  if (const auto lsn = net::find_header(response->headers, "lsn")) {
    std::uint64_t value = 0;
    const auto [end, failed] = std::from_chars(lsn->data(), lsn->data() + lsn->size(), value);
    if (failed == std::errc{} && end == lsn->data() + lsn->size()) round->positions[member.name] = {value};
  }
}

asio::awaitable<model::FailsafeRound> HttpPeers::ask_failsafe(std::vector<ports::PeerAddress> members, std::string document, model::Milliseconds deadline) {
  model::FailsafeRound round{.accepted = true};
  std::vector<asio::awaitable<void>> work;
  for (auto& member : members) work.push_back(ask_one_failsafe(std::move(member), document, deadline, &round));
  co_await all_of(executor_, std::move(work));
  co_return round;
}

asio::awaitable<void> HttpPeers::read_one(ports::PeerAddress member, std::string path, model::Milliseconds deadline, Bodies* bodies) {
  net::HttpRequest request;
  auto response = co_await ask(member.api_url, std::move(path), std::move(request), deadline);
  if (response && response->status == 200) (*bodies)[member.name] = std::move(response->body);
}

asio::awaitable<HttpPeers::Bodies> HttpPeers::read_all(std::vector<ports::PeerAddress> members, std::string path, model::Milliseconds deadline) {
  Bodies bodies;
  std::vector<asio::awaitable<void>> work;
  for (auto& member : members) work.push_back(read_one(std::move(member), path, deadline, &bodies));
  co_await all_of(executor_, std::move(work));
  co_return bodies;
}

asio::awaitable<model::Result<std::string, std::string>> HttpPeers::fetch(std::string api_url, std::string path, std::size_t longest, model::Milliseconds deadline) {
  net::HttpRequest request{.method = "POST"};
  auto response = co_await ask(std::move(api_url), std::move(path), std::move(request), deadline, nullptr, longest);
  if (!response) co_return std::unexpected(response.error().what);
  if (response->status != 200) co_return std::unexpected(fmt::format("its REST API returned status {}", response->status));
  co_return std::move(response->body);
}

// Patroni answers this path as it does any it does not know, with its status, and so tells its name but no process. Where an address has gone
// to another member, or to a service of another kind, nobody of this name answers.
asio::awaitable<bool> HttpPeers::another_answers(ports::PeerAddress member, model::Milliseconds deadline) {
  net::HttpRequest request;
  std::string path = "/matriarch/process";
  auto response = co_await ask(member.api_url, std::move(path), std::move(request), deadline);
  if (!response) co_return false;
  const auto node = parse_identity(response->body);
  co_return node && node->scope == settings_->scope && node->name == member.name && (node->process.empty() || node->process != process_);
}

}  // namespace matriarch::peers
