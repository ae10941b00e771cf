// The steps that an agent runs when it is asked by name.
#pragma once

#include "operations/steps/node.hpp"

namespace matriarch::operations {

struct Step {
  // Each has the conditions of those before it.
  enum class Kind {
    kRoutine,      // of the schedule: changes nothing on this host
    kOnFiles,      // not where the API is unguarded, or commands are locked
    kOfOperation,  // for the command that the store names, one at a time
    kOnData,       // while the member is held
  };
  std::string_view name;
  Kind kind;
  json::object (*run)(const Node& node, const json::object& arguments);
};

// Null: there is none of that name.
const Step* find_step(std::string_view name);
json::object run_step(const Step& step, const Node& node, const json::object& arguments);

std::vector<Step> server_steps();
std::vector<Step> backup_steps();
std::vector<Step> restore_steps();
std::vector<Step> upgrade_steps();
std::vector<Step> store_steps();
std::vector<Step> router_steps();

// The replica method: a delta restore, if the repository leads to where that server is.
void restore_standby_of(const Node& node, const std::string& conninfo);
// `create` has these run before there is a node: "look", "plan" and "recover". The agent's bootstrap runs "adopt".
json::object run_step_of_first_node(std::string_view name, const Node& node, const json::object& arguments);

}  // namespace matriarch::operations
