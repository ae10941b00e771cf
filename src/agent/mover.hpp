// Moves a member to the next store (docs/reference/invariants.md S33).
//
// `store move` reserves the next store, and then closes the current one. The members finish the move without it:
// - The leader copies the records, releases its key, acquires the key in the next store, and opens that store.
// - Any other member does the same without a key, once no lease of the closed store can still be valid.
// - Every member switches to the next store when it is open.
#pragma once

#include "agent/agent.hpp"

namespace matriarch::agent {

struct NextStore {
  ports::Store& records;
  ports::LeaseStore& leases;
  boost::asio::any_io_executor of_leases;  // the keeper's executor
  model::Timing timing;
};

// Runs on the agent's executor.
class Mover {
 public:
  using PresentSettings = std::function<std::shared_ptr<const model::Settings>()>;
  Mover(const boost::asio::any_io_executor& executor, World world, Agent& agent, PresentSettings settings,
        NextStore next);

  // `enter` ends this process, so that the next agent starts on the next store, or returns why it could not. run()
  // returns when the move is called off. True means that the keeper may have left the current store, in which case only
  // a new agent can return to that store.
  boost::asio::awaitable<bool> run(std::function<std::string()> enter);
  void call_off();

 private:
  using Done = boost::asio::awaitable<ports::StoreResult<void>>;
  using View = std::shared_ptr<const model::Cluster>;

  bool may_enter() const;
  Done advance();
  Done announce();
  Done carry_lease(View closed);
  Done open_next();
  bool leases_have_ended(const model::Cluster& closed, const model::Cluster& reserved);

  World world_;
  Agent& agent_;
  PresentSettings settings_;
  NextStore next_;
  Alarm alarm_;
  model::SessionToken session_;  // of the member key in the next store
  model::Moment announced_at_, closed_since_, unlocked_since_;
  bool carries_lease_ = false, is_called_off_ = false;
};

}  // namespace matriarch::agent
