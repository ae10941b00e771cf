#include "store/kubernetes/watcher.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "model/backoff.hpp"

namespace matriarch::store::kubernetes {
namespace {

namespace asio = boost::asio;
using namespace std::chrono_literals;

constexpr Milliseconds kFirstPause = 20ms, kLongestPause = 1'000ms;
// A watch that lasted this long was healthy, and the next one starts at once.
constexpr Milliseconds kGoodLife = 1'000ms;
// After this long without data, the server has accepted the watch, or the previous piece was the last of its burst.
constexpr Milliseconds kFirstSilence = 20ms;
// The server ends a watch then, so that its clients spread over all servers again.
constexpr int kLongestWatch_s = 600;

}  // namespace

Watcher::Watcher(std::shared_ptr<Client> client, Place place, Cache cache, Milliseconds silence_bound)
    : client_(std::move(client)),
      place_(std::move(place)),
      cache_(std::move(cache)),
      silence_bound_(silence_bound),
      pods_{asio::steady_timer(client_->executor())},
      objects_{asio::steady_timer(client_->executor())},
      end_of_lock_(client_->executor()) {}

void Watcher::start() {
  for (const Kind kind : {Kind::kPods, Kind::kObjects}) {
    asio::co_spawn(client_->executor(), run(kind), asio::detached);
  }
}

void Watcher::stop() {
  stopped_ = true;
  changed_ = nullptr;
  client_->close();
  pods_.rest.cancel();
  objects_.rest.cancel();
  end_of_lock_.cancel();
}

// ---- the loop of one kind ------------------------------------------------------------------------------------------

asio::awaitable<void> Watcher::run(Kind kind) {
  const auto self = shared_from_this();
  Watch& watch = watch_of(kind);
  model::Backoff backoff(kFirstPause, kLongestPause);
  while (!stopped_) {
    const auto began = Clock::now();
    if (watch.must_list) {
      const auto listed = co_await list(kind, began + silence_bound_ / 3);
      watch.must_list = !listed;
    }
    if (stopped_) break;
    if (watch.must_list)
      set_good(kind, false);
    else
      co_await follow(kind);
    const auto good_life = std::min<Milliseconds>(kGoodLife, silence_bound_ / 2);
    const auto pause = backoff.after(Clock::now() - began >= good_life);
    if (stopped_ || pause == 0ms) continue;
    watch.rest.expires_after(pause);
    co_await watch.rest.async_wait(asio::as_tuple(asio::use_awaitable));
  }
}

asio::awaitable<void> Watcher::follow(Kind kind) {
  const auto self = shared_from_this();
  Watch& watch = watch_of(kind);
  const auto patience = silence_bound_ * 2 / 3;
  auto heard_at = Clock::now();
  bool was_taken = false;
  const auto reader = std::make_shared<EventReader>();
  const EventReader::Take take_event = [self, kind](const WatchEvent& event) { return self->take(kind, event); };
  net::OnChunk on_chunk = [&, self, reader](std::string_view piece) {
    heard_at = Clock::now();
    was_taken = true;
    watch.is_good = true;
    const bool goes_on = reader->feed(piece, take_event);
    if (!goes_on) watch.must_list = true;
    self->tell();
    return goes_on && !self->stopped_;
  };
  net::OnSilence on_silence = [&, self] {
    if (!std::exchange(was_taken, true)) {
      heard_at = Clock::now();
      self->set_good(kind, true);
    }
    return std::chrono::duration_cast<Milliseconds>(heard_at + patience - Clock::now());
  };
  std::string path = fmt::format("{}&watch=true&allowWatchBookmarks=true&timeoutSeconds={}&resourceVersion={}",
                                 place_.list_path(kind), kLongestWatch_s, cache_.complete_to(kind));
  const auto end = co_await client_->watch(std::move(path), std::move(on_chunk), silence_bound_ - patience,
                                           kFirstSilence, std::move(on_silence));
  if (stopped_) co_return;
  const bool was_silent = !end && was_taken && Clock::now() - heard_at >= patience;
  // An API server keeps its watches open even when the etcd behind it is gone. A list finds that out, because it has to
  // ask etcd.
  if (was_silent && kind == Kind::kObjects) watch.must_list = true;
  if (was_silent || (end && end->is_good())) co_return;  // the next watch continues from this one's version
  // A store that comes back may have been recreated, so everything is listed again. 410 only says that our version is
  // too old: the connection is good.
  watch.must_list = true;
  const bool is_too_old = end && end->status == 410;
  if (!is_too_old) set_good(kind, false);
}

bool Watcher::take(Kind kind, const WatchEvent& event) {
  if (stopped_) return false;
  if (event.kind == WatchEvent::Kind::kGone) return false;
  if (event.kind == WatchEvent::Kind::kBroken) {
    if (!event.error.empty()) client_->tell("watch failed: " + event.error);
    return false;
  }
  cache_.apply(kind, event);
  return true;
}

// ---- reads ---------------------------------------------------------------------------------------------------------

AsyncResult<void> Watcher::list(Kind kind, Deadline deadline) {
  const auto self = shared_from_this();
  const std::int64_t known = cache_.complete_to(kind);
  Call call{.path = place_.list_path(kind)};
  const auto answer = co_await client_->call(std::move(call), deadline);
  if (!answer) co_return std::unexpected(answer.error());
  const auto listed = answer->is_good() ? list_in(answer->body) : std::nullopt;
  if (!listed) {
    const std::string what = fmt::format("{}: {} ({})", place_.path(kind), message_in(answer->body), answer->status);
    co_return failed(StoreFailure::kUnreachable, what);
  }
  cache_.load(kind, *listed, known);
  co_return StoreResult<void>{};
}

AsyncResult<ClusterPtr> Watcher::read(Deadline deadline) {
  using namespace asio::experimental::awaitable_operators;
  const auto self = shared_from_this();
  auto reading_pods = list(Kind::kPods, deadline);
  auto reading_objects = list(Kind::kObjects, deadline);
  const auto [pods, objects] = co_await (std::move(reading_pods) && std::move(reading_objects));
  if (!objects) co_return std::unexpected(objects.error());
  if (!pods) co_return std::unexpected(pods.error());
  cache_.judge_lock();
  tell();
  snapshot_ = cache_.snapshot();
  co_return snapshot_;
}

AsyncResult<std::optional<Object>> Watcher::read_object(Kind kind, std::string name, Deadline deadline) {
  const auto self = shared_from_this();
  auto object = co_await client_->read_object(place_.path(kind, name), deadline);
  if (object && *object) cache_.saw(kind, **object);
  if (object && !*object) cache_.saw_absent(kind, name);
  co_return object;
}

// ---- notifying the subscriber --------------------------------------------------------------------------------------

void Watcher::set_good(Kind kind, bool is_good) {
  watch_of(kind).is_good = is_good;
  tell();
}

// While the store is unreachable nobody can renew the lock or take it, so the lock that was seen last stays.
void Watcher::tell() {
  if (stopped_) return;
  if (objects_.is_good) {
    if (const auto end = cache_.judge_lock()) await_end_of_lock(*end);
  }
  snapshot_ = cache_.snapshot();
  if (cache_.changes() == told_changes_ && connected() == told_connected_) return;
  told_changes_ = cache_.changes();
  told_connected_ = connected();
  if (changed_) changed_();
}

void Watcher::await_end_of_lock(Clock::time_point end) {
  if (end_of_lock_.expiry() == end) return;
  end_of_lock_.expires_at(end);
  end_of_lock_.async_wait([weak = weak_from_this()](const boost::system::error_code& moved) {
    const auto self = weak.lock();
    if (self && !moved) self->tell();
  });
}

}  // namespace matriarch::store::kubernetes
