// The agent of one node: its loop.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "agent/alarm.hpp"
#include "agent/desk.hpp"
#include "agent/judge.hpp"
#include "agent/keeper.hpp"
#include "agent/namesake.hpp"
#include "agent/observer.hpp"
#include "agent/step_down.hpp"
#include "agent/tasks.hpp"
#include "agent/world.hpp"
#include "agent/writer.hpp"
#include "model/decision.hpp"
#include "model/neighbours.hpp"

namespace matriarch::agent {

class Agent {
 public:
  Agent(boost::asio::any_io_executor executor, World world, Judge judge, std::shared_ptr<const model::Settings> settings,
        MakeSettings make_settings);

  // Before run(): the scheduled restart that the last agent left, or null for none.
  void inherit_restart(boost::json::value restart) { inherited_restart_ = std::move(restart); }
  void inherit_sync(const boost::json::value& note) { observer_.inherit_sync(note); }  // LastSync::note_of

  // Runs until the node is to exit; returns the process's exit code. Spawn it on the agent's executor.
  boost::asio::awaitable<int> run();

  // From the agent's executor.
  // After run(): PostgreSQL was not ours to stop.
  bool leaves_postgres() const { return exit_ && !exit_->stop_postgres; }
  std::string reason_of_exit() const { return exit_ ? exit_->reason : ""; }
  bool is_idle() const { return !stopping_ && !exit_ && !tasks_.running(); }
  // It leads, and no task is changing that.
  bool serves() const;
  // Called at each look at a closed store, in place of a decision.
  void on_closed_store(std::function<void()> callback) { on_closed_store_ = std::move(callback); }
  // Called if the agent holds a lease but cannot read the store for its first decision: another member may have taken over.
  void on_doubt_at_start(std::function<void()> callback) { on_doubt_at_start_ = std::move(callback); }
  // While false, a cluster that has another site does not open.
  void set_has_asked_other_site(bool has_asked);
  void request_stop();    // SIGTERM
  void request_reload();  // SIGHUP

 private:
  boost::asio::awaitable<bool> start_up();
  boost::asio::awaitable<void> wait_for_store();
  boost::asio::awaitable<void> doubt_without_store();
  boost::asio::awaitable<void> look_for_namesake();
  void recall_scheduled_restart();
  void leave_to_namesake(bool stop_postgres);
  boost::asio::awaitable<void> let_rewind_end();
  boost::asio::awaitable<void> shut_down();
  boost::asio::awaitable<void> keep_lease_for_stop();
  boost::asio::awaitable<void> beat();
  void wake(std::string event);
  void note_view();
  void stand_still();
  void look();
  void apply_dynamic_configuration();
  void apply(std::shared_ptr<const model::Settings> settings);
  void carry_out(const model::Decision& decision, const model::Observation& seen);
  void perform(const model::Action& action, const model::Observation& seen);
  void start_task(const model::StartTask& action);
  void run_checkpoint();
  void say_verdict();
  void report(const model::Decision& decision, const model::Observation& seen);
  void publish(model::Observation seen, model::Decision decision);
  void keep_page_truthful();
  model::Milliseconds loop_wait() const { return settings_->dynamic.timing.loop_wait; }

  boost::asio::any_io_executor executor_;
  World world_;
  Judge judge_;
  std::shared_ptr<const model::Settings> settings_;
  MakeSettings make_settings_;
  std::function<void()> on_closed_store_, on_doubt_at_start_;
  Alarm alarm_;
  StepDown step_down_;
  Writer writer_;
  Tasks tasks_;
  Observer observer_;
  Desk desk_;
  Namesake namesake_;
  model::Memory memory_;
  std::optional<boost::json::value> inherited_restart_;
  std::string events_;                 // since the last look
  std::optional<model::Instant> wake_at_;
  model::Instant next_beat_{};
  bool beating_ = false;
  std::shared_ptr<const model::Cluster> noted_view_;  // the last one that the store told of
  struct AppliedConfig {
    model::Revision revision;
    model::Neighbours neighbours;
    bool operator==(const AppliedConfig&) const = default;
  };
  std::optional<AppliedConfig> applied_config_;
  std::optional<model::Exit> exit_;
  model::Instant stop_asked_at_{};
  bool stopping_ = false, started_ = false, keeps_lease_for_stop_ = false, looks_for_namesake_ = false;
  bool has_asked_other_site_ = true;
  std::string last_rule_, last_says_;
  bool is_calm_ = false;
  model::Instant verdict_since_{};
  std::shared_ptr<const ports::PastDecisions> recent_;  // made anew with each change of verdict; snapshots share it
  std::vector<std::string> last_notes_, last_warnings_;
  std::set<std::string> said_in_election_;
};

}  // namespace matriarch::agent
