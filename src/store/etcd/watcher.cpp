#include "store/etcd/watcher.hpp"

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <limits>

#include "model/json_text.hpp"
#include "store/layout/records.hpp"

namespace matriarch::store::etcd {
namespace {

namespace asio = boost::asio;
using namespace std::chrono_literals;

// A watch that lived that long, or as long as one may be silent, was a good one: the next follows it at once.
constexpr std::chrono::milliseconds kGoodLife = 1'000ms;

}  // namespace

Watcher::Watcher(std::shared_ptr<Client> client, std::string prefix, model::Milliseconds silence_bound)
    : client_(std::move(client)), prefix_(prefix), silence_bound_(silence_bound), view_(prefix), whole_read_(client_, std::move(prefix)), rest_(client_->executor()) {}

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
  while (!stopped_) {
    const auto began = Clock::now();
    if (must_read_) {
      const auto read_in = co_await read(began + silence_bound_ / 2);
      must_read_ = !read_in;
    }
    if (stopped_) break;
    if (must_read_) {
      view_.set_connected(false);
    } else {
      co_await follow();
    }
    co_await rest_after(began);
  }
}

asio::awaitable<void> Watcher::rest_after(Clock::time_point began) {
  const auto good_life = std::min(kGoodLife, silence_bound_ / 2);
  const auto pause = backoff_.after(Clock::now() - began >= good_life);
  if (stopped_ || pause == 0ms) co_return;
  boost::system::error_code stopped_meanwhile;
  rest_.expires_after(pause);
  co_await rest_.async_wait(asio::redirect_error(asio::use_awaitable, stopped_meanwhile));
}

asio::awaitable<void> Watcher::follow() {
  const auto self = shared_from_this();
  Client::OnMessage on_message = [self](const boost::json::object& message) { return self->take(watch_message_of(message)); };
  const auto patience = silence_bound_ * 2 / 3;
  net::HttpClient::OnSilence on_silence = [self, patience] {
    return std::chrono::duration_cast<std::chrono::milliseconds>(self->progress_->complete_at() + patience - Clock::now());
  };
  // Where the server sends progress notes as asked, one may be lost before the watch is given up.
  Request request{.path = "/watch", .body = model::write_json(watch_prefix(prefix_, view_.complete_to() + 1, silence_bound_ * 3 / 8)), .repeatable = true};
  const auto end = co_await client_->stream(std::move(request), std::move(on_message), silence_bound_ - patience, patience, std::move(on_silence));
  if (end.opened) co_return;
  view_.set_connected(false);
  must_read_ = true;  // what comes back may have been set up anew
}

bool Watcher::take(const WatchMessage& message) {
  if (stopped_) return false;
  // A watch of a store that was set back, or set up anew, would wait for revisions that are far away.
  const bool went_back = message.created && message.header.revision < view_.complete_to();
  if (message.canceled || went_back || client_->cluster_id() != cluster_id_) {
    must_read_ = true;
    return false;
  }
  std::int64_t delivered = 0;
  for (const WatchEvent& event : message.events) delivered = std::max(delivered, event.kv.mod_revision);
  for (const WatchEvent& event : message.events) view_.apply(event);
  // Without events the server says how far it has looked; when the watch is created it has not looked yet.
  if (message.events.empty() && !message.created) delivered = message.header.revision;
  view_.advance(delivered);
  note_progress();
  view_.set_connected(true);
  return !stopped_;
}

asio::awaitable<ports::StoreResult<std::shared_ptr<const model::Cluster>>> Watcher::read(Deadline deadline) {
  const auto self = shared_from_this();
  const std::int64_t known_when_sent = view_.complete_to();
  const auto records = co_await whole_read_.read(deadline);
  if (!records) {
    auto error = store_error(records.error());
    if (error.failure == ports::StoreFailure::kUnknown) error.failure = ports::StoreFailure::kUnreachable;  // a read has no effect
    co_return std::unexpected(error);
  }
  // The revisions of another cluster compare with nothing.
  const bool is_another = cluster_id_ != client_->cluster_id();
  cluster_id_ = client_->cluster_id();
  view_.load(records->all, records->revision, is_another ? std::numeric_limits<std::int64_t>::max() : known_when_sent);
  note_progress();
  view_.tell();
  co_return view_.snapshot();
}

void Watcher::note_progress() {
  const auto* leader = view_.find(layout::kLeader);
  progress_->watched(cluster_id_, view_.complete_to(), leader ? Progress::Leader{leader->value, leader->session} : Progress::Leader{});
}

void Watcher::saw(const KeyValue& record) {
  view_.saw(record);
  view_.tell();
}

void Watcher::saw_absent(const std::string& key, std::int64_t revision) {
  view_.saw_absent(key, revision);
  view_.tell();
}

}  // namespace matriarch::store::etcd
