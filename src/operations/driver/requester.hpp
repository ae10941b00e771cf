// The side of whoever asks for an operation: it submits it, passes the operator's requests on, and follows it.
//
// A command also drives it where no agent does: while it needs the command, and among Patroni members.
#pragma once

#include "operations/driver/driver.hpp"

namespace matriarch::operations {

// Everything throws Failure.
class Requester {
 public:
  using Tell = Driver::Tell;
  Requester(std::shared_ptr<DriverServices> services, Lane lane, Tell tell);

  // False: stop following. The operation goes on.
  std::function<bool(const Operation&)> goes_on = [](const Operation&) { return true; };
  // An end that it follows counts as seen.
  bool notes_end = true;

  // The operation in the store, whether it has ended or not. From now on it is the one that is followed.
  boost::asio::awaitable<std::optional<Operation>> find();
  // Drives it in this process and without a record, until it stops or `is_enough` says so.
  boost::asio::awaitable<Operation> drive_here(Operation operation, std::function<bool(const Operation&)> is_enough);
  // Writes its record. A backup first waits until no other runs. If the record has this id already, nothing is written.
  boost::asio::awaitable<void> submit(Operation operation);
  boost::asio::awaitable<void> pass_on(Word word, Unwritten unwritten);
  // Tells its lines until it does not run any more, and drives it if nobody else does.
  boost::asio::awaitable<Operation> follow();

 private:
  boost::asio::awaitable<View> read();
  // False: the record has changed, or the answer is lost.
  boost::asio::awaitable<bool> write(View over, json::object record);
  void tell_news(const Operation& operation);
  bool has_to_drive(const Operation& operation, model::Milliseconds unchanged_for) const;
  boost::asio::awaitable<void> drive(Operation& operation, json::object record, bool hands_over);

  std::shared_ptr<DriverServices> services_;
  Lane lane_;
  Tell tell_;
  std::string id_;
  Unwritten unwritten_;
  bool has_spoken_ = false;  // it has submitted it, or passed a word on
  std::int64_t told_ = 0;
  model::Instant progress_told_at_{};
};

// A Driver::Delegation.
boost::asio::awaitable<void> delegate(std::shared_ptr<DriverServices> services, std::shared_ptr<Assignment> assignment,
                                      Operation operation, bool has_record, Driver::Tell tell);
// The operation with an id and its times, as far as it has none yet.
Operation begun(Operation operation, DriverServices& services);
// Throws Failure if another is under way in the cluster's lane.
void require_free_lane(const model::Cluster& cluster, model::WallTime now);

}  // namespace matriarch::operations
