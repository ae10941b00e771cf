// A simulated member's part in long operations. The tables, the driver, the gate and the routes are the product's; what
// a step does to a disk is a model.
#pragma once

#include "operations/driver/dispatcher.hpp"
#include "operations/driver/step_gate.hpp"
#include "simulation/sim_instance.hpp"

namespace matriarch::simulation {

struct Stage;
struct AgentProcess;
class ImportModel;

struct OperationBugs {
  bool obeys_any_driver = false;
  bool hold_is_volatile = false;  // a power cut ends it
  bool keeps_nothing_aside = false;
  void (*change_machine)(operations::StateMachine&) = nullptr;
  bool is_of_import = false;
  bool obeys_late_steps = false, closes_after_the_mark = false, leaves_sequences = false;
};

// What a member's disk has beside its data directory.
struct WorkDirectory {
  bool is_held = false;
  std::optional<SimInstance::Disk> aside, fresh, former;
  std::uint64_t postmaster_at_exchange = 0;
  std::pair<std::string, std::int64_t> last_step;  // of which operation, and its sequence
};

// What outlives the processes, and what the checks go by.
struct OperationsWorld {
  std::map<NodeId, WorkDirectory> work;
  std::vector<operations::StateMachine> machines;  // with a deliberate bug, by kind
  std::string new_system_id;                       // of the last pg_upgrade
  Position target;                                 // of the restore
  std::optional<Position> before;                  // where the primary has stopped, until the cluster serves again
  int result = -1;  // the branch that every leader has from now on; -1: nothing is given up
  bool clients_are_paused = false;
  std::optional<std::int64_t> hangs_from;  // the first step at this sequence or later hangs, unless it cannot be ended
  std::weak_ptr<void> hanging;             // lives while that step does
  std::string hung;                        // its name
  ImportModel* import = nullptr;
};

// Whether the new server has run on that member's data, so that what it shares with the old is spoiled.
bool new_server_has_run(Stage& stage, NodeId node);

class SimMember final : public operations::Host {
 public:
  SimMember(Stage& stage, NodeId node, AgentProcess& process);

  void begin();
  bool is_held() const override { return is_held_; }
  // Its API.
  void serve(operations::Call call, std::function<void(operations::Answer)> answer);

  Stage& stage;
  const NodeId node;
  AgentProcess& process;
  SimInstance& instance() const;
  WorkDirectory& work() const;
  // Between the changes of a step. Throws operations::Failure if that is ended here.
  boost::asio::awaitable<void> pass(model::Milliseconds time);

 private:
  boost::asio::awaitable<operations::Answer> answer_to(operations::Call call);
  boost::asio::awaitable<operations::Answer> begin_import(std::string move_clients);
  boost::asio::awaitable<operations::Answer> restart();
  boost::asio::awaitable<operations::Answer> switch_over();
  std::optional<operations::Guard> guard_of(std::string_view step) const override;
  std::string why_files_are_closed() const override { return {}; }
  boost::asio::awaitable<boost::json::object> run(boost::json::object request, Watch watch) override;
  void plan_hang(const boost::json::object& request);
  void check_order_of(const boost::json::object& request) const;

  bool is_held_;
  std::function<bool()> step_goes_on_;  // of the one whose turn it is
  int passes_until_hang_ = 0;           // 0: never
  int steps_under_way_ = 0;
  std::shared_ptr<operations::ServicesWithStore> world_;
  operations::StepGate gate_;
  operations::Dispatcher of_cluster_, of_backups_;
};

struct SimStep {
  std::string_view name;
  operations::Guard guard;
  // Throws operations::Failure.
  boost::asio::awaitable<boost::json::object> (*run)(SimMember& member, boost::json::object request);
};
// Null: there is none.
const SimStep* find_sim_step(std::string_view name);

}  // namespace matriarch::simulation
