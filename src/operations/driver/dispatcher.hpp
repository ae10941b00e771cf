// The part of an agent that watches an operation's record, and coordinates the operation if it has no coordinator or
// the coordinator's lease has expired.
#pragma once

#include "operations/driver/driver.hpp"
#include "ports/journal.hpp"

namespace matriarch::operations {

class Dispatcher {
 public:
  Dispatcher(std::shared_ptr<ServicesWithStore> services, Lane lane, ports::Journal& journal,
             Driver::Machines machines = machine_of);

  // Runs for the lifetime of the agent.
  boost::asio::awaitable<void> run();
  // The store has changed.
  void wake();

 private:
  boost::asio::awaitable<void> look(View view);
  bool is_free(const json::object& record) const;
  boost::asio::awaitable<void> drive(Operation operation, json::object record);
  void keep_in_journal(const Operation& operation, std::int64_t& told);

  std::shared_ptr<ServicesWithStore> services_;
  Lane lane_;
  ports::Journal& journal_;
  Driver::Machines machines_;
  agent::Alarm alarm_;
  std::optional<Driver> driver_;
  std::string seen_;  // changes with each write of the record; empty if there is no record
  model::Instant seen_since_{};
  std::string trouble_;  // the last error that was logged
};

}  // namespace matriarch::operations
