// What a coordinator needs. The interface is the same in an agent, in the operator's command and in the simulator.
#pragma once

#include <boost/asio/any_io_executor.hpp>

#include "operations/machines/orders.hpp"
#include "ports/clock.hpp"
#include "ports/store.hpp"

namespace matriarch::operations {

struct Answer {
  unsigned status = 200;
  std::string body;
};

// All on one executor.
class DriverServices {
 public:
  template <typename T>
  using InStore = boost::asio::awaitable<ports::StoreResult<T>>;
  using Answered = boost::asio::awaitable<model::Result<Answer>>;

  virtual ~DriverServices() = default;

  virtual boost::asio::any_io_executor executor() = 0;
  virtual ports::Clock& clock() = 0;
  // Of this node, or of the command's configuration.
  virtual const model::Settings& settings() = 0;
  virtual std::string cluster_name() { return settings().scope; }
  // The coordinator's name in the record: the member's name, or where the command runs.
  virtual std::string name() = 0;
  // An agent is notified of every change in the store. A command has to poll.
  virtual bool is_agent() const = 0;

  // Linearizable. kConflict: the cluster has left this store.
  virtual InStore<View> read() = 0;
  virtual InStore<void> write_ledger(model::Ledger::Kind kind, model::Ledger ledger) = 0;
  virtual InStore<void> write_config(View over, json::object document) = 0;
  virtual InStore<void> replace_initialize(View over, std::string text) = 0;
  // The destination during a store move. The error says why there is none.
  virtual model::Result<ports::Store*> next_store() = 0;

  virtual Answered call(std::string api_url, Call call) = 0;
  virtual std::string random_id() = 0;
  virtual model::Result<std::string> make_password() = 0;
};

// Implements the reads and writes with a ports::Store, which an agent has.
class ServicesWithStore : public DriverServices {
 public:
  InStore<View> read() override;
  InStore<void> write_ledger(model::Ledger::Kind kind, model::Ledger ledger) override;
  InStore<void> write_config(View over, json::object document) override;
  InStore<void> replace_initialize(View over, std::string text) override;

  virtual ports::Store& store() = 0;
};

inline constexpr model::Milliseconds kForStore{3'000};

}  // namespace matriarch::operations
