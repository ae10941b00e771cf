#include "store/consul/client.hpp"

#include <fmt/format.h>

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <charconv>

#include "model/json_text.hpp"
#include "net/percent.hpp"
#include "store/attempts.hpp"
#include "store/consul/wire.hpp"

namespace matriarch::store::consul {
namespace {

namespace asio = boost::asio;

std::int64_t index_in(const net::HttpResponse& response) {
  const auto text = net::find_header(response.headers, "X-Consul-Index").value_or("0");
  std::int64_t index = 0;
  std::from_chars(text.data(), text.data() + text.size(), index);
  return index;
}

StoreError error_of(const net::NetError& error, bool is_read) {
  const bool may_be_done = error.may_have_been_processed && !is_read;
  return {may_be_done ? StoreFailure::kUnknown : StoreFailure::kUnreachable, error.what};
}

std::string_view right_for(std::string_view path) {
  if (path.starts_with("session/")) return "session_prefix with write";
  return path.starts_with("agent/") ? "service_prefix with write" : "key_prefix with write";
}

}  // namespace

std::string without_slash(std::string prefix) {
  prefix.erase(0, prefix.find_first_not_of('/'));
  return prefix;
}

std::string path_of_key(std::string_view key) {
  std::string path = "kv";
  while (true) {
    const auto slash = key.find('/');
    path += "/" + net::percent_encode(key.substr(0, slash));
    if (slash == std::string_view::npos) return path;
    key.remove_prefix(slash + 1);
  }
}

Client::Client(asio::any_io_executor executor, ClientSettings settings, Report report)
    : executor_(executor),
      settings_(std::move(settings)),
      complaints_(std::move(report)),
      http_(std::make_unique<net::HttpClient>(executor, settings_.endpoint,
                                              net::ClientLimits{.max_body = kLargestAnswer})) {}

net::HttpRequest Client::request_of(const Call& call) const {
  net::HttpRequest request{.method = call.method, .target = "/v1/" + call.path, .body = call.body};
  auto parameters = call.parameters;
  if (!settings_.datacenter.empty()) parameters.push_back("dc=" + net::percent_encode(settings_.datacenter));
  char separator = '?';
  for (const auto& parameter : parameters) {
    request.target += separator + parameter;
    separator = '&';
  }
  if (!settings_.token.empty()) request.headers.push_back({"X-Consul-Token", settings_.token});
  return request;
}

AsyncResult<Answer> Client::ask(Call call, Milliseconds timeout) {
  const auto self = shared_from_this();
  if (!http_) co_return failed(StoreFailure::kUnreachable, "closed");
  auto request = request_of(call);
  const bool is_read = call.method == "GET";
  const auto response = co_await http_->request(std::move(request), timeout);
  if (!response && response.error().failure == net::NetFailure::kTls) complaints_.say(response.error().what);
  if (!response) co_return std::unexpected(error_of(response.error(), is_read));
  if (net::find_header(response->headers, "X-Consul-Results-Filtered-By-ACLs") == "true") {
    const StoreError filtered{StoreFailure::kRejected, "the ACL token may not read all keys of the cluster"};
    tell(filtered);
    co_return std::unexpected(filtered);
  }
  if (response->status < 300 || response->status == 404 || response->status == 409) {
    co_return Answer{.status = response->status, .body = response->body, .index = index_in(*response)};
  }
  auto error = consul::error_of(response->status, response->body);
  if (response->status == 403)
    error.what += fmt::format("; consul.token must be set and may need {}", right_for(call.path));
  if (is_read && error.failure == StoreFailure::kUnknown) error.failure = StoreFailure::kUnreachable;
  tell(error);
  co_return std::unexpected(error);
}

// Only a refusal is logged, because it needs the operator. Other failures are transient.
void Client::tell(const StoreError& error) {
  if (error.failure == StoreFailure::kRejected) complaints_.say("Consul refused a request: " + error.what);
}

AsyncResult<Answer> Client::call(Call call, Deadline deadline) {
  const auto self = shared_from_this();
  for (FailedAttempts attempts;;) {
    auto copy = call;
    auto answer = co_await ask(std::move(copy), attempts.begin(time_left(deadline)));
    if (answer) {
      answer->was_repeated = attempts.may_be_done();
      co_return answer;
    }
    const StoreFailure failure = answer.error().failure;
    const bool may_pass = failure == StoreFailure::kUnknown || failure == StoreFailure::kUnreachable;
    const auto rest = attempts.add(answer.error());
    if (!may_pass || !http_ || time_left(deadline) <= rest) co_return std::unexpected(attempts.error());
    asio::steady_timer timer(executor_, rest);
    co_await timer.async_wait(asio::use_awaitable);
  }
}

AsyncResult<Committed> Client::transaction(boost::json::array operations, Deadline deadline) {
  Call call{.method = "PUT", .path = "txn", .body = model::write_json(operations)};
  const auto answer = co_await this->call(std::move(call), deadline);
  if (!answer) co_return std::unexpected(answer.error());
  auto result = committed(answer->body);
  if (!result) tell(result.error());
  if (result) result->was_repeated = answer->was_repeated;
  co_return result;
}

// 404 means that there are no keys. Consul always sends an index, so an answer without one comes from something else.
StoreResult<Client::Keys> Client::keys_of(const StoreResult<Answer>& answer) {
  if (!answer) return std::unexpected(answer.error());
  if (answer->index <= 0)
    return failed(StoreFailure::kUnreachable,
                  "the response has no X-Consul-Index header: check for a proxy between this node and Consul");
  if (answer->status == 404) return Keys{.all = {}, .index = answer->index};
  auto keys = keys_in(answer->body);
  if (!keys) return failed(StoreFailure::kUnreachable, "could not parse Consul's list of keys");
  return Keys{.all = std::move(*keys), .index = answer->index};
}

}  // namespace matriarch::store::consul
