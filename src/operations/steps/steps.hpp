// The functions that implement the steps on this member, by name.
#pragma once

#include "operations/model/step.hpp"
#include "operations/steps/node.hpp"

namespace matriarch::operations {

// A step's function takes the node and the request, and returns the result. It leaves out whichever is Nothing.
template <typename Request, typename Result, typename Work>
json::object call_with_json(Work* work, const Node& node, [[maybe_unused]] const json::object& arguments) {
  constexpr bool kTakes = !std::is_same_v<Request, Nothing>, kReturns = !std::is_same_v<Result, Nothing>;
  if constexpr (kTakes && kReturns) return encode<Result>(work(node, decode<Request>(arguments)));
  if constexpr (!kTakes && kReturns) return encode<Result>(work(node));
  if constexpr (kTakes && !kReturns) work(node, decode<Request>(arguments));
  if constexpr (!kTakes && !kReturns) work(node);
  return {};
}

struct StepWork {
  std::string_view name;
  Guard guard;
  std::function<json::object(const Node& node, const json::object& arguments)> run;
  // Called after the step was killed: stops the servers that have left its process tree.
  std::function<void(const Node& node, const json::object& arguments)> stop_daemons;

  template <typename Request, typename Result, typename Work>
  StepWork(Step<Request, Result> step, Work* work,
           std::type_identity_t<void (*)(const Node&, const Request&)> stop = nullptr)
      : name(step.name),
        guard(step.guard),
        run([work](const Node& node, const json::object& arguments) {
          return call_with_json<Request, Result>(work, node, arguments);
        }),
        stop_daemons([stop](const Node& node, const json::object& arguments) {
          if (stop != nullptr) stop(node, decode<Request>(arguments));
        }) {}
};

// Null: there is none of that name.
const StepWork* find_step(std::string_view name);
json::object run_step(const StepWork& step, const Node& node, const json::object& arguments);

std::vector<StepWork> server_steps();
std::vector<StepWork> backup_steps();
std::vector<StepWork> restore_steps();
std::vector<StepWork> beside_steps();
std::vector<StepWork> table_steps();
std::vector<StepWork> upgrade_check_steps();
std::vector<StepWork> upgrade_steps();
std::vector<StepWork> upgrade_copy_steps();
std::vector<StepWork> upgrade_aftercare_steps();
std::vector<StepWork> store_steps();
std::vector<StepWork> router_steps();
std::vector<StepWork> import_steps();
std::vector<StepWork> secret_steps();
std::vector<StepWork> authority_steps();
std::vector<StepWork> site_steps();

// The replica creation method: a delta restore, if the repository can bring this member close to that server.
void restore_standby_of(const Node& node, const std::string& conninfo);
// `create` runs these steps before there is a node: "look", "plan", "recover" and "adopt".
json::object run_step_of_first_node(std::string_view name, const Node& node, const json::object& arguments);

}  // namespace matriarch::operations
