// Demotes this node, whatever the reason. The order is always the same: PostgreSQL stops, the guardian's page says that
// it may not write, the role changes, the last WAL position is written, and the lease is released.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "agent/alarm.hpp"
#include "agent/world.hpp"
#include "model/peer.hpp"
#include "model/task.hpp"

namespace matriarch::agent {

class StepDown {
 public:
  StepDown(boost::asio::any_io_executor executor, World world);

  void apply(std::shared_ptr<const model::Settings> settings) { settings_ = std::move(settings); }
  // Wakes the code that waits for a change in the store.
  void stir() { stirred_.ring(); }

  // The calling task, which is told the phase of the demotion and knows whether it was cancelled.
  struct Watcher {
    std::function<void(model::TaskPhase)> enter;
    std::function<bool()> is_cancelled;
    std::function<boost::asio::awaitable<model::FinishedTask>()>
        start_again;  // the task becomes the start of a primary
  };
  boost::asio::awaitable<model::FinishedTask> perform(model::TaskRequest request, Watcher watcher);
  // Called before a planned stop of the primary. If there are poolers, runs a checkpoint while clients are still
  // served, and then pauses the poolers.
  boost::asio::awaitable<void> hold_clients();
  // The planned shutdown of this node, whether or not it is the primary.
  boost::asio::awaitable<ports::PostgresResult<void>> leave();
  // Runs concurrently with leave(), when no rule runs any more, and does what `disk-stalls-and-successor-ready` does at
  // other times. An overdue stop counts as stalled.
  boost::asio::awaitable<void> give_way_if_stalled(bool is_overdue);
  // Kills all PostgreSQL processes at once. The lease is kept.
  boost::asio::awaitable<ports::PostgresResult<void>> fence(std::string reason);
  // The last two steps, for a server that has stopped. The position is written first, so that it is in the store by the
  // time the leader key disappears.
  boost::asio::awaitable<void> release(std::optional<model::Lsn> last, std::function<void()> done);

 private:
  using Outcome = model::FinishedTask;
  using Successors = std::map<model::MemberName, model::PeerStatus>;
  struct CleanStop {
    bool hands_over = false;
    bool archives_last_wal = false;
    std::function<void()> writes_no_more = [] {};
    std::function<void()> handed_over = [] {};
    // If set, the lease is released after a fence only if a successor has all WAL.
    std::function<void()> keeps_lease = {};
  };
  struct HandOver {
    HandOver(boost::asio::any_io_executor executor, ports::Clock& clock, CleanStop its)
        : over(std::move(executor), clock), how(std::move(its)) {}
    Alarm over;  // rings when the lease has been released
    CleanStop how;
    bool gives_back = false;
    bool has_stopped = false;  // also set if the stop failed or was cancelled
  };
  boost::asio::awaitable<Outcome> hand_over(model::TaskRequest request, Watcher watcher);
  boost::asio::awaitable<void> write_dirty_buffers();
  boost::asio::awaitable<bool> a_successor_keeps_up();
  boost::asio::awaitable<ports::PostgresResult<void>> stop_cleanly(CleanStop how);
  boost::asio::awaitable<void> hand_over_while_archiving(std::shared_ptr<HandOver> under_way,
                                                         ports::ShutdownPositions end);
  boost::asio::awaitable<Successors> ask_successors(model::Milliseconds patience = model::Milliseconds::max());
  boost::asio::awaitable<void> pause_poolers();
  bool can_take_over(const Successors& successors) const;
  boost::asio::awaitable<bool> a_successor_has(model::Lsn last,
                                               model::Milliseconds patience = model::Milliseconds::max());
  boost::asio::awaitable<Outcome> stop_within_lease(model::TaskRequest request, Watcher watcher);
  boost::asio::awaitable<Outcome> stop_at_once(model::TaskRequest request, Watcher watcher);
  boost::asio::awaitable<void> give_lease_back(std::optional<model::Lsn> last);
  void serve_no_more();

  boost::asio::any_io_executor executor_;
  World world_;
  std::shared_ptr<const model::Settings> settings_;
  Alarm stirred_;
  bool is_leaving_ = false;
};

}  // namespace matriarch::agent
