// The network between nodes: delays, one-way cuts, lost requests and lost answers.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "simulation/sim_clock.hpp"
#include "simulation/world.hpp"

namespace matriarch::simulation {

using NodeId = int;

class Network {
 public:
  explicit Network(World& world) : world_(world) {}

  void cut(NodeId from, NodeId to) { cut_.insert({from, to}); }
  void isolate(NodeId node, int nodes);
  void heal() { cut_.clear(); }
  bool is_cut(NodeId from, NodeId to) const { return from != to && cut_.contains({from, to}); }
  bool both_ways(NodeId a, NodeId b) const { return !is_cut(a, b) && !is_cut(b, a); }
  // Replication has a network of its own: a primary that seems lost goes on confirming commits.
  void spare_wal() { spares_wal_ = true; }
  bool spares_wal() const { return spares_wal_; }
  // Probability that a message between two nodes is lost though the way is open.
  void set_loss(double probability) { loss_ = probability; }
  // Every message arrives, and soon.
  bool is_calm() const { return cut_.empty() && loss_ == 0 && slowness_ == Milliseconds(0); }
  // Extra delay of every message.
  void set_slowness(Milliseconds slowness) { slowness_ = slowness; }
  // What a node hears comes later than it was said, as when its machine is busy or its way back is slow.
  void set_lateness(NodeId node, Milliseconds lateness) { lateness_[node] = lateness; }
  Milliseconds lateness(NodeId node) const {
    const auto found = lateness_.find(node);
    return found == lateness_.end() ? Milliseconds(0) : found->second;
  }
  Instant::duration delay(NodeId from, NodeId to);
  // Nothing: the message is lost.
  std::optional<Instant::duration> carries(NodeId from, NodeId to);

 private:
  World& world_;
  std::set<std::pair<NodeId, NodeId>> cut_;
  bool spares_wal_ = false;
  double loss_ = 0;
  Milliseconds slowness_{0};
  std::map<NodeId, Milliseconds> lateness_;  // of answers
};

// `serve` runs at the server at the moment the request arrives; it gets a function to answer with, which it may call later, or
// never. `complete` runs when the answer arrives: never, if it is lost.
template <typename R>
using Serve = std::function<void(std::function<void(R)> answer)>;
template <typename R>
void send_request(Network& network, World& world, NodeId from, NodeId to, Serve<R> serve, std::function<void(std::optional<R>)> complete) {
  const auto there = network.carries(from, to);
  if (!there) return;
  world.at(world.now() + *there, kNobody, [&network, &world, from, to, complete = std::move(complete), serve = std::move(serve)] {
    serve([&network, &world, from, to, complete](R result) {
      const auto back = network.carries(to, from);
      if (!back) return;
      world.at(world.now() + *back + network.lateness(from), kNobody, [complete, result = std::move(result)] { complete(result); });
    });
  });
}

// A request and its answer; nothing: none came in time.
template <typename R>
boost::asio::awaitable<std::optional<R>> call(Network& network, SimClock& clock, NodeId from, NodeId to, Milliseconds timeout, Serve<R> serve) {
  World& world = clock.world();
  const Instant deadline = clock.true_time_of(clock.now() + timeout);
  auto start = [&network, &world, from, to, deadline, owner = clock.owner(), serve = std::move(serve)](std::function<void(std::optional<R>)> complete) {
    world.at(deadline, owner, [complete] { complete(std::nullopt); });
    send_request<R>(network, world, from, to, serve, complete);
  };
  const std::optional<R> none;
  co_return co_await suspend<std::optional<R>>(world, clock.owner(), clock.executor(), none, std::move(start));
}

// The same question to many at once. `each` runs on the asking process's executor, once for every one of them: with nothing
// for those that did not answer in time, or are nobody (-1). False from it ends the waiting.
template <typename R>
boost::asio::awaitable<void> call_all(Network& network, SimClock& clock, NodeId from, std::vector<NodeId> to, Milliseconds timeout,
                                      std::function<Serve<R>(NodeId)> serve, std::function<bool(std::size_t, std::optional<R>)> each) {
  struct Round {
    std::vector<bool> answered;
    std::size_t outstanding;
  };
  if (to.empty()) co_return;
  World& world = clock.world();
  // Dies with this coroutine: an answer that comes later has nobody to go to.
  const auto round = std::make_shared<Round>(Round{std::vector<bool>(to.size()), to.size()});
  const std::weak_ptr<Round> weak = round;
  const Instant deadline = clock.true_time_of(clock.now() + timeout);
  auto start = [&, deadline, weak, executor = clock.executor(), owner = clock.owner()](std::function<void(bool)> complete) {
    for (std::size_t i = 0; i < to.size(); ++i) {
      std::function<void(std::optional<R>)> take = [weak, i, each, complete, executor](std::optional<R> answer) {
        if (weak.expired()) return;
        boost::asio::post(executor, [weak, i, each, complete, answer = std::move(answer)] {
          const auto here = weak.lock();
          if (!here || here->answered[i]) return;
          here->answered[i] = true;
          if (!each(i, answer) || --here->outstanding == 0) complete(true);
        });
      };
      world.at(deadline, owner, [take] { take(std::nullopt); });
      if (to[i] >= 0) send_request<R>(network, world, from, to[i], serve(to[i]), take);
    }
  };
  co_await suspend<bool>(world, clock.owner(), clock.executor(), false, std::move(start));
}

}  // namespace matriarch::simulation
