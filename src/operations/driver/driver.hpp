// The coordinator: carries out the orders of an operation's state machine (docs/reference/invariants.md O2).
//
// The record is also the lock: it names the coordinator, which renews it every two seconds by compare-and-swap. No
// order is sent before the record reflects it, and each row has its own `runner` token, which the members compare with
// the record's. A coordinator that was replaced can therefore do nothing, and clocks only decide when another takes
// over.
#pragma once

#include "agent/alarm.hpp"
#include "operations/driver/assignment.hpp"
#include "operations/driver/record.hpp"
#include "operations/machines/next.hpp"

namespace matriarch::operations {

inline constexpr model::Milliseconds kBetweenBeats{2'000}, kLeaseOfDriver{8'000};

class Driver {
 public:
  // Called after each change, including the lines that are not in the record. Returns false to stop the Driver.
  using Watch = std::function<bool(const Operation&)>;
  using Machines = std::function<const StateMachine&(const Operation&)>;
  using Tell = std::function<void(const std::string& line)>;
  // Runs a nested operation that a row has requested, and ends the assignment with its outcome.
  using Delegation = boost::asio::awaitable<void> (*)(std::shared_ptr<DriverServices>, std::shared_ptr<Assignment>,
                                                      Operation, bool has_record, Tell);

  Driver(std::shared_ptr<DriverServices> services, Operation operation, Watch watch, Delegation delegation,
         Machines machines = machine_of);
  Driver(const Driver&) = delete;
  Driver& operator=(const Driver&) = delete;
  ~Driver();

  // Takes over the record, unless it has changed since it was `found`. Returns when the operation is no longer running,
  // or has another coordinator. With `hands_over`, a command passes it to the agents as soon as they can coordinate it.
  boost::asio::awaitable<void> drive(json::object found, bool hands_over);
  // For an operation that changes nothing, and for a user who may not write to the store.
  boost::asio::awaitable<void> drive_without_record();
  // The store has changed.
  void wake() { alarm_.ring(); }
  const Operation& operation() const { return operation_; }

 private:
  boost::asio::awaitable<void> run();
  void collect_reports();
  bool is_mine(const json::object& record) const;
  bool has_to_let_go() const;
  std::optional<Order> advance();
  void begin_row();
  void drop_assignments();
  boost::asio::awaitable<bool> save();
  boost::asio::awaitable<void> carry_out(Order order);
  boost::asio::awaitable<void> carry_out_in_store(Order order);
  DriverServices::InStore<void> write(Order order);
  void make_passwords(const Words& users);
  // A new assignment for the member. If it already has one in this row, updates its address and returns null.
  std::shared_ptr<Assignment> assignment_for(const std::string& member);
  void keep_only_assignments_for(const Words& members);
  std::string id_of_row() const;

  std::shared_ptr<DriverServices> services_;
  Operation operation_;
  Watch watch_;
  Delegation delegation_;
  Machines machines_;
  agent::Alarm alarm_;
  std::string token_ = services_->random_id();
  bool has_record_ = false, hands_over_ = false, is_done_ = false;
  bool follows_lost_driver_ = false;          // until the first row after the takeover has ended
  json::object known_;                        // the record as it was found
  std::int64_t saved_lines_ = 0, looks_ = 0;  // `looks_` counts how often this row has waited
  model::Instant saved_at_{}, row_began_at_{};
  Reports reports_;
  std::map<std::string, std::shared_ptr<Assignment>> assignments_;  // by member
};

// The reports as far as they come from the store and the settings, without those of members.
Reports reports_of(DriverServices& services, View cluster);

}  // namespace matriarch::operations
