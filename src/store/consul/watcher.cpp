#include "store/consul/watcher.hpp"

#include <fmt/format.h>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "model/backoff.hpp"
#include "store/layout/records.hpp"

namespace matriarch::store::consul {
namespace {

namespace asio = boost::asio;
using namespace std::chrono_literals;

constexpr Milliseconds kFirstPause = 20ms, kLongestPause = 1'000ms;

}  // namespace

Watcher::Watcher(std::shared_ptr<Client> client, std::string prefix, Milliseconds silence_bound)
    : client_(std::move(client)),
      prefix_(prefix),
      silence_bound_(silence_bound),
      view_(std::move(prefix)),
      rest_(client_->executor()) {}

void Watcher::start() {
  asio::co_spawn(client_->executor(), run(), asio::detached);
}

void Watcher::stop() {
  stopped_ = true;
  view_.on_change(nullptr);
  client_->close();
  rest_.cancel();
}

asio::awaitable<void> Watcher::run() {
  const auto self = shared_from_this();
  model::Backoff backoff(kFirstPause, kLongestPause);
  while (!stopped_) {
    const bool is_good = co_await follow();
    if (stopped_) break;
    view_.set_connected(is_good);
    const auto rest = backoff.after(is_good);
    if (rest == 0ms) continue;
    rest_.expires_after(rest);
    co_await rest_.async_wait(asio::as_tuple(asio::use_awaitable));
  }
}

asio::awaitable<bool> Watcher::follow() {
  const std::int64_t known = newest_known();
  // Consul adds up to a sixteenth to the wait, so that not all queries end at once.
  const auto wait = silence_bound_ / 2, timeout = wait + wait / 4;
  Call call{.path = path_of_key(prefix_), .parameters = {"recurse", "consistent"}};
  if (!must_read_) {
    call.parameters.push_back(fmt::format("index={}", view_.complete_to()));
    call.parameters.push_back(fmt::format("wait={}ms", wait.count()));
  }
  const auto answer = co_await client_->ask(std::move(call), timeout);
  const auto keys = co_await keys_of(answer, Clock::now() + wait / 2);
  must_read_ = !keys;
  if (!keys || stopped_) co_return false;
  take(*keys, known);
  co_return true;
}

// Consul may silently leave out of a list what the token may not read, but it refuses a request for a single key. So an
// empty list is believed only if the leader key may be read.
AsyncResult<Client::Keys> Watcher::keys_of(StoreResult<Answer> answer, Deadline deadline) {
  auto keys = Client::keys_of(answer);
  if (!keys || !keys->all.empty()) co_return keys;
  Call call{.path = path_of_key(prefix_ + std::string(layout::kLeader))};
  const auto allowed = co_await client_->call(std::move(call), deadline);
  if (!allowed) co_return std::unexpected(allowed.error());
  co_return keys;
}

// Includes our own writes: a read that is sent after their answers must have an index at least as high.
std::int64_t Watcher::newest_known() const {
  return view_.is_loaded() ? view_.snapshot()->revision.value : 0;
}

// The index goes back when the store was restored, or has forgotten old deletions. The answer then replaces the view,
// unless something newer was learned while the request was in flight: then everything is read again.
void Watcher::take(const Client::Keys& keys, std::int64_t known_when_sent) {
  const bool went_back = keys.index < known_when_sent;
  if (view_.is_loaded() && keys.index == view_.complete_to() && !went_back) return;
  must_read_ = went_back && newest_known() > known_when_sent;
  if (!must_read_) view_.load(keys.all, keys.index, known_when_sent);
}

AsyncResult<ClusterPtr> Watcher::read(Deadline deadline) {
  const auto self = shared_from_this();
  const std::int64_t known = newest_known();
  Call call{.path = path_of_key(prefix_), .parameters = {"recurse", "consistent"}};
  const auto answer = co_await client_->call(std::move(call), deadline);
  const auto keys = co_await keys_of(answer, deadline);
  if (!keys) co_return std::unexpected(keys.error());
  take(*keys, known);
  view_.tell();
  co_return view_.snapshot();
}

}  // namespace matriarch::store::consul
