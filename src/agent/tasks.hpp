// What takes time: one task at a time, and the fence that pre-empts it.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/cancellation_signal.hpp>
#include <algorithm>
#include <functional>
#include <memory>
#include <optional>

#include "agent/alarm.hpp"
#include "agent/world.hpp"
#include "model/task.hpp"

namespace matriarch::agent {

class StepDown;

class Tasks {
 public:
  Tasks(boost::asio::any_io_executor executor, World world, StepDown& step_down, Notify notify);

  void apply(std::shared_ptr<const model::Settings> settings) { settings_ = std::move(settings); }

  const std::optional<model::RunningTask>& running() const { return running_; }
  // The task that ended since the last call; shown once.
  std::optional<model::FinishedTask> take_finished();

  // False when the slot is occupied. An immediate demotion takes it from any task but the fence.
  bool start(model::TaskRequest request);
  // Winds the running task down; it ends with kCancelled.
  void cancel();
  // Everything of PostgreSQL dies now. Cancels the running task, waits for it at most 100 ms, then kills.
  void fence(std::string reason);
  // A store that comes back empty has forgotten which timelines there were: the members are asked, too.
  void note_timeline(model::Timeline timeline) { newest_timeline_ = std::max(newest_timeline_, timeline); }
  // Called once with the end of the current task.
  void when_done(std::function<void(const model::FinishedTask&)> callback) { when_done_ = std::move(callback); }

 private:
  using Outcome = model::FinishedTask;
  boost::asio::awaitable<void> run(std::uint64_t serial, model::TaskRequest request);
  boost::asio::awaitable<Outcome> perform(model::TaskRequest request);
  boost::asio::awaitable<Outcome> bootstrap(model::TaskRequest request);
  boost::asio::awaitable<Outcome> clone(model::TaskRequest request);
  boost::asio::awaitable<Outcome> restart(model::TaskRequest request);
  boost::asio::awaitable<Outcome> follow(model::TaskRequest request);
  boost::asio::awaitable<Outcome> promote(model::TaskRequest request);
  boost::asio::awaitable<ports::PostgresResult<model::Timeline>> claim_timeline();
  boost::asio::awaitable<Outcome> become_start_of_primary();
  boost::asio::awaitable<Outcome> rewind(model::TaskRequest request);
  void disown();
  bool is_called_off(std::uint64_t serial) const;
  boost::asio::awaitable<void> run_fence(std::string reason);
  std::vector<ports::Source> sources_for(const model::TaskRequest& request) const;
  std::optional<ports::Source> source_of(const model::MemberName& name) const;
  void enter(model::TaskPhase phase);
  void finish(model::FinishedTask finished);
  void record_failure(const model::FinishedTask& finished);
  void record_copy(const model::FinishedTask& finished);
  void record_restart(const model::FinishedTask& finished);

  boost::asio::any_io_executor executor_;
  World world_;
  StepDown& step_down_;
  Notify notify_;
  std::shared_ptr<const model::Settings> settings_;
  std::optional<model::RunningTask> running_;
  std::optional<model::FinishedTask> finished_;
  std::function<void(const model::FinishedTask&)> when_done_;
  std::shared_ptr<boost::asio::cancellation_signal> cancel_;
  std::uint64_t serial_ = 0;  // of the task that owns the slot
  Alarm wound_down_;
  bool fencing_ = false;
  std::string last_error_;  // of the task before
  std::pair<std::uint64_t, model::Timeline> signalled_;  // the term of the last promote signal, and its timeline
  model::Timeline newest_timeline_;  // that any view or member told of
};

}  // namespace matriarch::agent
