// Keeps the cache up to date: for each kind one list, then a watch from that list's version on. Nothing is read on a
// timer.
//
// A watch that delivers nothing for two thirds of the silence bound is reopened from its last version, so that a server
// that hangs is noticed within the bound although it keeps its connections open. The leader's renewals are events.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <memory>
#include <string>

#include "store/kubernetes/cache.hpp"
#include "store/kubernetes/client.hpp"
#include "store/kubernetes/place.hpp"

namespace matriarch::store::kubernetes {

class Watcher : public std::enable_shared_from_this<Watcher> {
 public:
  Watcher(std::shared_ptr<Client> client, Place place, Cache cache, Milliseconds silence_bound);

  void start();
  void stop();
  void set_silence_bound(Milliseconds bound) { silence_bound_ = bound; }
  void on_change(std::function<void()> callback) { changed_ = std::move(callback); }

  // The last complete view, even while the store is unreachable.
  ClusterPtr snapshot() const { return snapshot_; }
  bool connected() const { return pods_.is_good && objects_.is_good; }
  Cache& cache() { return cache_; }
  const Cache& cache() const { return cache_; }

  // Linearizable reads into the cache.
  AsyncResult<ClusterPtr> read(Deadline deadline);
  // Reads one object into the cache. Nothing: there is no such object.
  AsyncResult<std::optional<Object>> read_object(Kind kind, std::string name, Deadline deadline);
  // Publishes the cache as the snapshot, and calls the subscriber if anything has changed since the last call.
  void tell();

 private:
  struct Watch {
    boost::asio::steady_timer rest;  // between two attempts
    bool is_good = false;            // the server has accepted it, and it has not broken since
    bool must_list = true;           // a list is needed before the watch can continue
  };
  Watch& watch_of(Kind kind) { return kind == Kind::kPods ? pods_ : objects_; }

  boost::asio::awaitable<void> run(Kind kind);
  boost::asio::awaitable<void> follow(Kind kind);
  AsyncResult<void> list(Kind kind, Deadline deadline);
  bool take(Kind kind, const WatchEvent& event);
  void set_good(Kind kind, bool is_good);
  void await_end_of_lock(Clock::time_point end);

  std::shared_ptr<Client> client_;
  Place place_;
  Cache cache_;
  Milliseconds silence_bound_;
  Watch pods_, objects_;
  boost::asio::steady_timer end_of_lock_;
  bool stopped_ = false, told_connected_ = false;
  ClusterPtr snapshot_;
  std::uint64_t told_changes_ = 0;
  std::function<void()> changed_;
};

}  // namespace matriarch::store::kubernetes
