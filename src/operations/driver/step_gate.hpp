// An agent's side of the steps: decides whether a step may run, runs steps in order, and reports their progress.
#pragma once

#include <deque>
#include <functional>

#include "agent/alarm.hpp"
#include "operations/driver/services.hpp"
#include "ports/journal.hpp"

namespace matriarch::operations {

// What the gate needs from the member.
class Host {
 public:
  struct Watch {
    std::function<void(std::string)> on_progress;
    std::function<bool()> goes_on;  // polled each second; false kills the step and its processes
  };
  virtual ~Host() = default;
  // Returns nothing if there is no such step.
  virtual std::optional<Guard> guard_of(std::string_view step) const = 0;
  // Empty if the API may change this member's files.
  virtual std::string why_files_are_closed() const = 0;
  // The state when this agent started.
  virtual bool is_held() const = 0;
  // `request` has "step" and "arguments", and from the store "dynamic", "operation" and "store". Returns "result" or
  // "failure". After a step that holds or releases the member, this does not return: the agent exits, and the caller
  // finds the step unknown and asks the next agent, whose reply proves the change.
  virtual boost::asio::awaitable<json::object> run(json::object request, Watch watch) = 0;
};

// How long a step takes that cannot be aborted. Empty for all other steps.
std::string_view duration_of_unending(std::string_view step);

class StepGate {
 public:
  StepGate(boost::asio::any_io_executor executor, ports::Clock& clock, ports::Store& store, ports::Journal& journal,
           Host& host)
      : executor_(std::move(executor)), clock_(clock), store_(store), journal_(journal), host_(host) {}

  // POST /matriarch/steps. The body of a 202 is empty for a routine step. REQUIRES: access was granted.
  boost::asio::awaitable<Answer> begin(json::object body);
  // POST /matriarch/steps/progress. Waits up to a second for the step to end.
  boost::asio::awaitable<Answer> tell_progress(std::string id);
  bool is_idle() const;

 private:
  struct Run {
    std::string id;
    json::object request, news = {};
    bool has_ended = false;
    std::vector<agent::Alarm*> waiters = {};
    int unasked_seconds = 0;  // counted, since a clock would also advance while this agent is stalled
  };
  bool is_called_off(const View& at_its_start) const;
  std::string what_is_waited_for() const;
  void take_progress(Run& run, const std::string& text);
  static bool is_of_present_driver(const Run& run, const model::Cluster& cluster);
  boost::asio::awaitable<void> work_off_queue();
  boost::asio::awaitable<void> perform(std::shared_ptr<Run> run, View view);
  boost::asio::awaitable<json::object> reset_store(json::object arguments);
  static void end(Run& run);

  boost::asio::any_io_executor executor_;
  ports::Clock& clock_;
  ports::Store& store_;
  ports::Journal& journal_;
  Host& host_;
  std::map<std::string, std::shared_ptr<Run>> runs_;  // by the caller's id
  std::deque<std::shared_ptr<Run>> queue_;            // an operation's steps; the first one is running
};

}  // namespace matriarch::operations
