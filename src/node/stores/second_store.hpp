// What the agent's process does while its configuration has two stores (docs/consensus-store.md).
#pragma once

#include "agent/mover.hpp"
#include "node/configuration/configuration.hpp"
#include "node/stores/open_store.hpp"
#include "runtime/guarded_postmaster.hpp"
#include "runtime/journal.hpp"

namespace matriarch::node {

// On the agent's executor.
class SecondStore {
 public:
  SecondStore(const Configuration& configuration, StorePlace place, agent::World world, agent::Agent& agent,
              runtime::GuardedPostmaster& guardian, runtime::Journal& journal);

  // Call this after the configuration has been rebuilt.
  void follow_configuration();
  // The records of the next store, or null if there is none.
  ports::Store* records() { return mover_ ? &opened_.back()->records() : nullptr; }

 private:
  boost::asio::awaitable<void> run();
  boost::asio::awaitable<void> run_or_end_embedded_store();
  boost::asio::awaitable<void> follow_move();
  std::string enter_next_store(const std::string& section);
  [[noreturn]] void begin_anew(const std::string& why);

  const Configuration& configuration_;
  StorePlace place_;
  agent::World world_;
  agent::Agent& agent_;
  runtime::GuardedPostmaster& guardian_;
  runtime::Journal& journal_;
  std::shared_ptr<const model::Settings> next_, embedded_;  // the settings currently acted on
  std::optional<agent::Mover> mover_;
  std::vector<std::unique_ptr<OpenStore>> opened_;  // each lives on two threads, and ends with the process
  bool is_running_ = false, has_news_ = false;
};

}  // namespace matriarch::node
