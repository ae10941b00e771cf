#include "store/etcd/client.hpp"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <charconv>
#include <fmt/format.h>

#include "model/backoff.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "store/etcd/api2.hpp"
#include "store/etcd/members.hpp"
#include "store/etcd/messages.hpp"

namespace matriarch::store::etcd {
namespace {

namespace asio = boost::asio;
namespace json = boost::json;
using namespace std::chrono_literals;
using std::chrono::milliseconds;

constexpr milliseconds kFirstPause = 20ms;
constexpr milliseconds kLongestPause = 250ms;
constexpr milliseconds kShortestAttempt = 10ms;
constexpr milliseconds kAttemptInElection = 300ms;
constexpr milliseconds kLoginTime = 5s;
constexpr milliseconds kLoginAlone = 1s;
constexpr milliseconds kBetweenSearches = 2s;
// Members are replaced one by one over the years; one that has just been started tells its address a little later.
constexpr milliseconds kBetweenDiscoveries = 5min;
constexpr milliseconds kUntilMembersHaveStarted = 10s;
constexpr std::size_t kLargestAnswer = 64u << 20;

milliseconds left_until(Deadline deadline) {
  return std::max(std::chrono::ceil<milliseconds>(deadline - Clock::now()), 0ms);
}

// Half of what is left, so that a server that swallows requests leaves time for the others; the last one may have it all.
Deadline share_of(Deadline deadline, bool is_last) {
  if (is_last) return deadline;
  return std::min(deadline, Clock::now() + std::max(left_until(deadline) / 2, kShortestAttempt));
}

// "3.4.0" -> the path prefix of that release; nothing for releases that lack nested transactions or authentication here.
std::optional<std::string> version_prefix(std::string_view cluster_version) {
  int major = 0, minor = 0;
  const char* end = cluster_version.data() + cluster_version.size();
  const auto first = std::from_chars(cluster_version.data(), end, major);
  if (first.ec != std::errc{} || first.ptr == end || *first.ptr != '.') return std::nullopt;
  const auto second = std::from_chars(first.ptr + 1, end, minor);
  if (second.ec != std::errc{}) return std::nullopt;
  if (major > 3 || (major == 3 && minor >= 4)) return "/v3";
  if (major == 3 && minor == 3) return "/v3beta";
  return std::nullopt;
}

// Answers that only a quorum can give; of others a server that is cut off may tell any term.
bool settles_term(const Request& request) { return request.path.starts_with("/kv/") && !request.is_local; }

// What comes before the request itself has no effect that matters.
Failure not_processed(Failure failure) {
  failure.kind = Failure::Kind::kNotProcessed;
  return failure;
}

Failure ended(std::string what) { return {.kind = Failure::Kind::kNotProcessed, .what = std::move(what), .was_silent = true}; }

}  // namespace

Client::Client(asio::any_io_executor executor, ClientSettings settings, std::string known_key, Report report)
    : executor_(std::move(executor)),
      settings_(std::move(settings)),
      known_key_(std::move(known_key)),
      report_(std::move(report)),
      servers_(settings_.prefers_first),
      random_(std::random_device{}()) {
  use_configured();
}

void Client::use_configured() {
  std::vector<ServerPtr> servers;
  for (const auto& endpoint : settings_.endpoints) servers.push_back(make_server(endpoint, true));
  servers_.set(std::move(servers));
}

Client::ServerPtr Client::make_server(net::Endpoint endpoint, bool is_configured) const {
  net::ClientLimits limits;
  limits.max_body = kLargestAnswer;
  limits.max_idle_connections = 3;  // a keep-alive, a read and a write side by side
  limits.tcp_user_timeout = settings_.tcp_user_timeout;
  auto http = std::make_shared<net::HttpClient>(executor_, endpoint, limits);
  return std::make_shared<Server>(Server{.endpoint = endpoint, .name = name_of(endpoint), .is_configured = is_configured, .is_verified = is_configured, .http = std::move(http)});
}

void Client::set_credentials(const std::string& username, const std::string& password) {
  if (username == settings_.username && password == settings_.password) return;
  settings_.username = username;
  settings_.password = password;
  token_.clear();
}

void Client::close() {
  closed_ = true;
  for (const ServerPtr& server : servers_.all()) server->http.reset();
  servers_.set({});
}

// ---- a request -----------------------------------------------------------------------------------------------------

asio::awaitable<Client::Answer> Client::call(Request request, Deadline deadline) {
  Failure last = ended("no server of the store is known");
  bool was_ambiguous = false;
  std::string reason;
  model::Backoff backoff(kFirstPause, kLongestPause);
  if (!searched_) co_await search(deadline);
  do {
    const auto order = servers_.in_order(Clock::now());
    for (std::size_t i = 0; i < order.size(); ++i) {
      if (left_until(deadline) == 0ms) break;
      Deadline until = share_of(deadline, i + 1 == order.size());
      if (Clock::now() < hurries_until_) until = std::min(until, Clock::now() + kAttemptInElection);
      Answer answer = co_await ask(order[i], request, until);
      if (answer) co_return answer;
      // The last attempts are short: that one ran out of time hides no better reason.
      if (!answer.error().was_silent || reason.empty()) reason = answer.error().what;
      answer.error().what = reason;
      last = std::move(answer.error());
      if (last.kind == Failure::Kind::kRefused || last.kind == Failure::Kind::kLogin) co_return std::unexpected(last);
      was_ambiguous = was_ambiguous || last.kind == Failure::Kind::kAmbiguous;
      if (was_ambiguous && !request.repeatable) co_return std::unexpected(last);
    }
    next_discovery_ = {};  // nobody answers: whoever does next may know of others
    co_await search(deadline);
  } while (!closed_ && co_await pause(backoff.after_failure(), deadline));
  if (was_ambiguous) last.kind = Failure::Kind::kAmbiguous;
  co_return std::unexpected(last);
}

asio::awaitable<Client::Answer> Client::long_poll(Request request, Deadline deadline) {
  const auto order = servers_.in_order(Clock::now());
  if (order.empty()) co_return std::unexpected(ended("no server of the store is known"));
  co_return co_await send(order.front(), std::move(request), deadline);
}

asio::awaitable<bool> Client::pause(milliseconds length, Deadline deadline) {
  const milliseconds jitter(std::uniform_int_distribution<milliseconds::rep>(0, length.count() / 2)(random_));
  const Deadline until = Clock::now() + length + jitter;
  if (until >= deadline) co_return false;
  asio::steady_timer timer(executor_, until);
  co_await timer.async_wait(asio::use_awaitable);
  co_return !closed_;
}

// One server, with whatever it needs first.
asio::awaitable<Client::Answer> Client::ask(ServerPtr server, Request request, Deadline deadline) {
  if (auto failure = co_await prepare(server, deadline)) {
    note(server, *failure);
    co_return std::unexpected(*failure);
  }
  Answer answer = co_await send_logged_in(server, request, deadline);
  if (!answer && answer.error().is_stale && co_await has_quorum(server, deadline)) answer = co_await send_logged_in(server, request, deadline);
  if (!answer) {
    if (answer.error().kind == Failure::Kind::kLogin) complaints_.say(answer.error().what);
    note(server, answer.error());
    co_return answer;
  }
  servers_.succeeded(server);
  if (std::exchange(last_server_, server->name) != server->name) next_discovery_ = {};
  if (Clock::now() >= next_discovery_ && settings_.discovers && !discovering_) {
    discovering_ = true;
    asio::co_spawn(executor_, discover(), asio::detached);
  }
  co_return answer;
}

// Logs in and repeats: what was refused for want of a login was never carried out. Twice at most, since the first new token may be of
// a login that was under way before, and have run out or be unknown to this server.
asio::awaitable<Client::Answer> Client::send_logged_in(ServerPtr server, Request request, Deadline deadline) {
  std::string token = token_;
  Answer answer = co_await send(server, request, deadline);
  if (!answer && answer.error().kind == Failure::Kind::kAmbiguous && !answer.error().is_stale) doubt_token(server, token);
  if (answer || answer.error().kind != Failure::Kind::kLogin) co_return answer;
  if (settings_.username.empty()) {
    answer.error().what += " (no username and password are configured for the store)";
    co_return answer;
  }
  for (int logins = 0; logins < 2; ++logins) {
    if (auto failure = co_await log_in(server, token, deadline)) co_return std::unexpected(*failure);
    token = token_;
    answer = co_await send(server, request, deadline);
    if (answer || !answer.error().is_unknown_token()) break;
  }
  co_return answer;
}

// A token names the place in etcd's log at which it was given, and a server lets requests wait until it has come so far. After the store was
// restored or set up anew that may be never. Nobody waits for this login: most likely the token is good, and the server slow or gone.
void Client::doubt_token(const ServerPtr& server, const std::string& token) {
  if (token.empty() || closed_ || Clock::now() < server->next_doubt) return;
  server->next_doubt = Clock::now() + kLoginTime;
  asio::co_spawn(executor_, [self = shared_from_this(), server, token] { return self->log_in(server, token, Clock::now() + kLoginTime); }, asio::detached);
}

void Client::note(const ServerPtr& server, const Failure& failure) {
  if (failure.kind == Failure::Kind::kNotProcessed || failure.kind == Failure::Kind::kAmbiguous) {
    servers_.failed(server, failure.was_silent, Clock::now());
  }
}

net::HttpRequest Client::http_request(const Request& request) const {
  if (settings_.api2) return api2_request(request.method, request.path, request.body, settings_.username, settings_.password);
  net::HttpRequest message{.method = "POST", .target = version_ + request.path, .body = request.body};
  message.headers.push_back({"Content-Type", "application/json"});
  if (!token_.empty()) message.headers.push_back({"Authorization", token_});
  return message;
}

asio::awaitable<Client::Response> Client::exchange(ServerPtr server, net::HttpRequest message, Deadline deadline) {
  if (closed_) co_return std::unexpected(ended("closed"));
  requests_.fetch_add(1, std::memory_order_relaxed);
  auto response = co_await server->http->request(std::move(message), left_until(deadline));
  if (!response && response.error().failure == net::NetFailure::kTls) complaints_.say(response.error().what);
  if (!response) co_return std::unexpected(failure_of(response.error()));
  co_return std::move(*response);
}

asio::awaitable<Client::Answer> Client::send(ServerPtr server, Request request, Deadline deadline) {
  auto message = http_request(request);
  // A server must not go on with what nobody waits for any more: it would happen when others have acted since.
  message.headers.push_back({"Grpc-Timeout", fmt::format("{}m", left_until(deadline).count())});
  auto response = co_await exchange(server, std::move(message), deadline);
  if (!response) co_return std::unexpected(response.error());
  if (settings_.api2) {
    Answer answer = api2_answer(*response, server->name, kLargestAnswer);
    if (!answer && answer.error().kind == Failure::Kind::kRefused) complaints_.say(answer.error().what);
    if (auto failure = answer ? judge(server, header_of(*answer), false) : std::nullopt) co_return std::unexpected(*failure);
    co_return answer;
  }
  if (response->status >= 400) co_return std::unexpected(failure_of(response->status, response->body));
  auto parsed = model::read_json(response->body, kLargestAnswer);
  if (!parsed || !parsed->is_object()) {
    co_return std::unexpected(Failure{.kind = Failure::Kind::kAmbiguous, .what = server->name + " sent a response that is not valid JSON"});
  }
  json::object answer = std::move(parsed->get_object());
  if (answer.contains("error")) co_return std::unexpected(failure_of(response->status, response->body));  // of a stream that had begun
  const Header header = header_of(answer.contains("result") ? model::object_at(answer, "result") : answer);
  if (auto failure = judge(server, header, settles_term(request))) co_return std::unexpected(*failure);
  co_return answer;
}

// A server with an older term than a quorum has shown us is cut off, and its word is worth nothing; unless a quorum says so too:
// then the store was set back to a backup, or set up anew at the same addresses, which gives it the same cluster id.
std::optional<Failure> Client::judge(const ServerPtr& server, const Header& header, bool settles) {
  if (header.cluster_id == 0) return std::nullopt;
  if (cluster_id_ != header.cluster_id) {
    if (cluster_id_ != 0 && !server->is_configured) {
      return Failure{.kind = Failure::Kind::kAmbiguous, .what = server->name + " belongs to a different store cluster"};
    }
    if (cluster_id_ != 0 && report_) {
      report_(fmt::format("the cluster id of the store at {} has changed (now {:x}, was {:x}); the store may have been recreated", server->name, header.cluster_id, cluster_id_));
    }
    cluster_id_ = header.cluster_id;
    newest_term_ = 0;
  }
  if (header.raft_term < newest_term_ && !settles) {
    const std::string what = fmt::format("{} is stale: its Raft term is {}, but term {} has already been seen", server->name, header.raft_term, newest_term_);
    return Failure{.kind = Failure::Kind::kAmbiguous, .what = what, .is_stale = true};
  }
  if (!settles) return std::nullopt;
  if (header.raft_term < newest_term_ && report_) report_(fmt::format("the store's Raft term went back from {} to {}: the store was restored or recreated", newest_term_, header.raft_term));
  newest_term_ = header.raft_term;
  return std::nullopt;
}

// What it answers settles the term.
asio::awaitable<bool> Client::has_quorum(ServerPtr server, Deadline deadline) {
  Request read{.path = "/kv/range", .body = model::write_json(range(known_key_)), .repeatable = true};
  const Answer answer = co_await send_logged_in(server, std::move(read), deadline);
  co_return answer.has_value();
}

// ---- before the first request to a server --------------------------------------------------------------------------

asio::awaitable<std::optional<Failure>> Client::prepare(ServerPtr server, Deadline deadline) {
  if (version_.empty() && !settings_.api2) {
    if (auto failure = co_await shake_hands(server, deadline)) co_return failure;
  }
  if (token_.empty() && !settings_.username.empty() && !is_open_ && !settings_.api2) {
    if (auto failure = co_await log_in(server, token_, deadline)) co_return failure;
  }
  if (!server->is_verified) co_return co_await verify(server, deadline);
  co_return std::nullopt;
}

asio::awaitable<std::optional<Failure>> Client::shake_hands(ServerPtr server, Deadline deadline) {
  net::HttpRequest message{.method = "GET", .target = "/version"};
  auto response = co_await exchange(server, std::move(message), deadline);
  if (!response) co_return not_processed(response.error());
  const auto parsed = model::read_json(response->body);
  if (response->status != 200 || !parsed || !parsed->is_object()) {
    co_return Failure{.what = fmt::format("{} does not answer /version as etcd does (HTTP status {})", server->name, response->status)};
  }
  const std::string version = model::text_at(parsed->get_object(), "etcdcluster");
  auto prefix = version_prefix(version);
  if (!prefix) co_return Failure{.what = fmt::format("{} has version '{}', but 3.3 or later is required", server->name, version)};
  version_ = std::move(*prefix);
  co_return std::nullopt;
}

// A server that the member list named is asked for its cluster before anything is written to it: what members advertise may be
// "localhost". By a read that every user of ours may do; its status is for root alone.
asio::awaitable<std::optional<Failure>> Client::verify(ServerPtr server, Deadline deadline) {
  json::object body = range(known_key_);
  body["serializable"] = true;
  Request read{.path = "/kv/range", .body = model::write_json(body), .repeatable = true, .is_local = true};
  if (settings_.api2) read = {.path = api2_path(known_key_)};
  const Answer answer = co_await send_logged_in(server, std::move(read), deadline);
  if (!answer) co_return not_processed(answer.error());
  server->is_verified = true;
  co_return std::nullopt;
}

// To check a password is made to be slow, and a server finishes it though nobody waits any more. If every attempt began its own, a busy
// server would get ever more of them and answer none in time. So a login outlasts the request that needed it, and serves all that follow.
// Its answer may be lost, though: after a while one more is begun beside it.
asio::awaitable<std::optional<Failure>> Client::log_in(ServerPtr server, std::string refused_token, Deadline deadline) {
  const auto has_another_token = [&] { return !token_.empty() && token_ != refused_token; };
  if (has_another_token()) co_return std::nullopt;
  auto& latest = logins_[server->name];
  const bool is_new = !latest || Clock::now() >= latest->alone_until;
  if (is_new) latest = std::make_shared<Login>(Login{.alone_until = Clock::now() + (latest ? kLoginTime : kLoginAlone)});
  const auto login = latest;
  if (is_new) asio::co_spawn(executor_, see_through(shared_from_this(), server, login, std::max(deadline, Clock::now() + kLoginTime)), asio::detached);
  while (!login->is_over && !has_another_token()) {
    if (Clock::now() >= deadline) co_return ended(fmt::format("login as '{}' at {}: no response yet", settings_.username, server->name));
    const auto timer = std::make_shared<asio::steady_timer>(executor_, deadline);
    awaiting_login_.push_back(timer);
    boost::system::error_code woken;
    co_await timer->async_wait(asio::redirect_error(asio::use_awaitable, woken));
  }
  co_return login->failure;
}

asio::awaitable<void> Client::see_through(std::shared_ptr<Client> self, ServerPtr server, std::shared_ptr<Login> login, Deadline deadline) {
  login->failure = co_await self->fetch_token(server, deadline);
  login->is_over = true;
  std::erase_if(self->logins_, [&](const auto& latest) { return latest.second == login; });
  for (const auto& waiter : std::exchange(self->awaiting_login_, {})) {
    if (const auto timer = waiter.lock()) timer->cancel();
  }
}

// The old token is kept when this fails: it may still do elsewhere.
asio::awaitable<std::optional<Failure>> Client::fetch_token(ServerPtr server, Deadline deadline) {
  const auto user = std::pair(settings_.username, settings_.password);
  const json::object credentials{{"name", settings_.username}, {"password", settings_.password}};
  net::HttpRequest message{.method = "POST", .target = version_ + "/auth/authenticate", .body = model::write_json(credentials)};
  message.headers.push_back({"Content-Type", "application/json"});
  auto response = co_await exchange(server, std::move(message), deadline);
  if (!response) co_return not_processed(response.error());
  if (user != std::pair(settings_.username, settings_.password)) co_return Failure{.what = "the credentials were changed during the login"};
  if (response->status >= 400) {
    Failure failure = failure_of(response->status, response->body);
    if (failure.what.find("authentication is not enabled") != std::string::npos) {
      token_.clear();  // from when it was: etcd refuses it now
      is_open_ = true;
      co_return std::nullopt;
    }
    const bool is_refused = failure.kind == Failure::Kind::kRefused || failure.kind == Failure::Kind::kLogin;
    failure.kind = is_refused ? Failure::Kind::kLogin : Failure::Kind::kNotProcessed;
    failure.what = fmt::format("login as '{}' at {}: {}", settings_.username, server->name, failure.what);
    complaints_.say(failure.what);
    co_return failure;
  }
  std::string token = model::text_at(model::read_json(response->body), "token");
  if (token.empty()) co_return Failure{.what = server->name + " returned no token for a login"};
  token_ = std::move(token);
  is_open_ = false;
  co_return std::nullopt;
}

// ---- other servers of the cluster ----------------------------------------------------------------------------------

asio::awaitable<void> Client::discover() {
  const auto self = shared_from_this();
  next_discovery_ = Clock::now() + kUntilMembersHaveStarted;
  const auto order = servers_.in_order(Clock::now());
  if (!order.empty()) {
    Request request{.path = "/cluster/member/list", .body = "{}", .repeatable = true};
    if (settings_.api2) request = {.path = "/members"};
    const Answer answer = co_await send_logged_in(order.front(), std::move(request), Clock::now() + 5s);
    if (answer && !closed_) learn(*answer);
    if (answer && all_have_started(*answer)) next_discovery_ = Clock::now() + kBetweenDiscoveries;
  }
  discovering_ = false;
}

void Client::leave_silent_server() {
  if (!is_of_own_node() && known_servers() > 1) asio::co_spawn(executor_, find_living_server(shared_from_this()), asio::detached);
}

// Nothing is given up unless another server does better: they may all be far away.
asio::awaitable<void> Client::find_living_server(std::shared_ptr<Client> self) {
  constexpr milliseconds kMoment = 50ms;
  std::vector<ServerPtr> silent;
  for (const ServerPtr& server : self->servers_.in_order(Clock::now())) {
    if (self->closed_) co_return;
    const auto lives = std::make_shared<bool>(false);
    std::function<void()> on_contact = [lives] { *lives = true; };
    net::HttpRequest question{.target = "/version"};
    const auto answer = co_await server->http->request(std::move(question), kMoment, std::move(on_contact));
    if (self->closed_ || (!answer && !*lives)) {
      silent.push_back(server);
      continue;
    }
    self->servers_.succeeded(server);
    for (const ServerPtr& lost : silent) {
      self->servers_.failed(lost, true, Clock::now());
      lost->http = self->make_server(lost->endpoint, lost->is_configured)->http;
    }
    co_return;
  }
}

// By SRV records. What was known stays when they cannot be had.
asio::awaitable<void> Client::search(Deadline deadline) {
  searched_ = true;
  if (!settings_.discovery || closed_ || Clock::now() < next_search_) co_return;
  next_search_ = Clock::now() + kBetweenSearches;
  const auto self = shared_from_this();
  auto discovery = *settings_.discovery;
  auto found = co_await find_servers(std::move(discovery), deadline);
  if (found.endpoints.empty() && report_) report_(fmt::format("no server of the store was found in the DNS SRV records of {}", settings_.discovery->domain));
  if (found.endpoints.empty() || closed_) co_return;
  settings_.endpoints = std::move(found.endpoints);
  settings_.tls = std::move(found.tls);
  use_configured();
}

void Client::learn(const json::object& answer) {
  std::vector<ServerPtr> servers;
  for (const auto& endpoint : settings_.endpoints) servers.push_back(make_server(endpoint, true));
  const auto is_listed = [&](const ServerPtr& server) {
    return std::any_of(servers.begin(), servers.end(), [&](const ServerPtr& other) { return other->name == server->name; });
  };
  for (const auto& endpoint : client_endpoints_of(answer, settings_.tls)) {
    auto server = make_server(endpoint, false);
    if (!is_listed(server)) servers.push_back(std::move(server));
  }
  servers_.set(std::move(servers));
}

// ---- streams -------------------------------------------------------------------------------------------------------

asio::awaitable<Client::StreamEnd> Client::stream(Request request, OnMessage on_message, milliseconds connect_timeout, milliseconds idle_timeout,
                                                 net::HttpClient::OnSilence on_silence) {
  StreamEnd end{.failure = ended("no server of the store is known")};
  const Deadline deadline = Clock::now() + connect_timeout;
  if (!searched_) co_await search(deadline);
  const auto order = servers_.in_order(Clock::now());
  for (std::size_t i = 0; i < order.size() && !end.opened && left_until(deadline) > 0ms; ++i) {
    const ServerPtr server = order[i];
    const std::weak_ptr connections = server->http;
    end = co_await stream_from(server, request, on_message, share_of(deadline, i + 1 == order.size()), idle_timeout, on_silence);
    // One that ends after it began may only have had nothing to say.
    if (end.failure && !end.opened) note(server, *end.failure);
    if (end.opened && !connections.expired()) servers_.succeeded(server);
  }
  co_return end;
}

asio::awaitable<Client::StreamEnd> Client::stream_from(ServerPtr server, Request request, OnMessage on_message, Deadline deadline, milliseconds idle_timeout,
                                                      net::HttpClient::OnSilence on_silence) {
  StreamEnd end;
  end.failure = co_await prepare(server, deadline);
  if (end.failure) co_return end;
  if (closed_) co_return StreamEnd{.failure = ended("closed")};
  requests_.fetch_add(1, std::memory_order_relaxed);
  auto message = http_request(request);
  message.headers.push_back({"Grpc-Metadata-hasleader", "true"});  // a server without leader ends the stream instead of falling silent
  Messages messages(kLargestAnswer);
  std::optional<Failure> bad;
  net::HttpClient::OnChunk on_chunk = [&](std::string_view chunk) {
    return messages.feed(chunk, [&](const json::object& document) {
      if (document.contains("error")) {
        bad = failure_of(200, model::write_json(document));
        end.opened = true;
        on_message(document);
        return false;
      }
      bad = judge(server, header_of(model::object_at(document, "result")), false);
      end.opened = end.opened || !bad;
      return !bad && on_message(document);
    });
  };
  auto response = co_await server->http->stream(std::move(message), on_chunk, left_until(deadline), idle_timeout, std::move(on_silence));
  if (bad) {
    end.failure = std::move(bad);
  } else if (messages.is_broken()) {
    end.failure = Failure{.what = server->name + ": the stream is not valid JSON"};
  } else if (!response) {
    end.failure = failure_of(response.error());
  } else if (response->status >= 400) {
    end.failure = failure_of(response->status, response->body);
  }
  if (end.failure && end.failure->kind == Failure::Kind::kLogin) {
    token_.clear();  // the next attempt logs in
    is_open_ = false;
  }
  co_return end;
}

}  // namespace matriarch::store::etcd
