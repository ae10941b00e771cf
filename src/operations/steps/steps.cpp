#include "operations/steps/steps.hpp"

#include <algorithm>

#include "system/fd.hpp"

namespace matriarch::operations {

const StepWork* find_step(std::string_view name) {
  static const std::array tables{
      server_steps(),  backup_steps(),       restore_steps(),           beside_steps(), upgrade_check_steps(),
      upgrade_steps(), upgrade_copy_steps(), upgrade_aftercare_steps(), store_steps(),  router_steps(),
      import_steps(),  secret_steps(),       authority_steps(),         site_steps(),   table_steps()};
  for (const auto& table : tables) {
    if (const auto found = std::ranges::find(table, name, &StepWork::name); found != table.end()) return &*found;
  }
  return nullptr;
}

json::object run_step(const StepWork& step, const Node& node, const json::object& arguments) {
  if (step.guard < Guard::kOfOperation) return step.run(node, arguments);
  const system::Fd lock = node.lock("step");
  if (step.guard == Guard::kOnData && !is_held(node.settings))
    throw Failure("this member is not held by an operation, so its data cannot be changed");
  return step.run(node, arguments);
}

}  // namespace matriarch::operations
