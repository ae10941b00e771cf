// The client's side of an operation: submits it, passes on the operator's requests, and follows its progress.
//
// A command also coordinates the operation when no agent does: while a phase needs the command, and among Patroni
// members.
#pragma once

#include "operations/driver/driver.hpp"

namespace matriarch::operations {

// Everything throws Failure.
class Requester {
 public:
  using Tell = Driver::Tell;
  Requester(std::shared_ptr<DriverServices> services, Lane lane, Tell tell);

  // Returns false to stop following. The operation itself continues.
  std::function<bool(const Operation&)> goes_on = [](const Operation&) { return true; };
  // Whether following an operation to its end marks that end as seen.
  bool notes_end = true;

  // The operation in the store, whether or not it has ended. From now on, this is the operation that is followed.
  boost::asio::awaitable<std::optional<Operation>> find();
  // Runs the operation in this process and without a record, until it stops or `is_enough` returns true.
  boost::asio::awaitable<Operation> drive_here(Operation operation, std::function<bool(const Operation&)> is_enough);
  // Writes the record. A backup first waits for any other backup. If the record already has this id, nothing is
  // written.
  boost::asio::awaitable<void> submit(Operation operation);
  boost::asio::awaitable<void> pass_on(Word word, Unwritten unwritten);
  // Prints the operation's output until it is no longer running, and coordinates it if nothing else does.
  boost::asio::awaitable<Operation> follow();

 private:
  boost::asio::awaitable<View> read();
  // Returns false if the record has changed, or the reply was lost.
  boost::asio::awaitable<bool> write(View over, json::object record);
  void tell_news(const Operation& operation);
  bool has_to_drive(const Operation& operation, model::Milliseconds unchanged_for) const;
  boost::asio::awaitable<void> drive(Operation& operation, json::object record, bool hands_over);

  std::shared_ptr<DriverServices> services_;
  Lane lane_;
  Tell tell_;
  std::string id_;
  Unwritten unwritten_;
  bool has_spoken_ = false;  // it has submitted the operation, or passed on a request
  std::int64_t told_ = 0;
  model::Instant progress_told_at_{};
};

// A Driver::Delegation.
boost::asio::awaitable<void> delegate(std::shared_ptr<DriverServices> services, std::shared_ptr<Assignment> assignment,
                                      Operation operation, bool has_record, Driver::Tell tell);
// Gives the operation an id and its timestamps, where it has none yet.
Operation begun(Operation operation, DriverServices& services);
// Throws Failure if another operation is in progress in the cluster's lane.
void require_free_lane(const model::Cluster& cluster, model::WallTime now);

}  // namespace matriarch::operations
