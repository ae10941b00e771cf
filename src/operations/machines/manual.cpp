#include "operations/machines/manual.hpp"

#include "operations/machines/next.hpp"

namespace matriarch::operations {
namespace {

constexpr std::array kWaysInManual{"check", "forward", "rollback check", "rollback", "rollback to the kept standby"};

const char* title_of(Way way) {
  return kWaysInManual.at(static_cast<std::size_t>(way));
}

std::string diagram_of(const StateMachine& machine) {
  std::string text = "```mermaid\nflowchart LR\n";
  std::map<Way, Words> phases;
  for (const Stage& stage : machine.stages) phases[stage.way].push_back(name_of(stage.phase));
  for (const auto& [way, names] : phases)
    text += fmt::format("  {}[\"<b>{}</b><br>{}\"]\n", name_of(way), title_of(way),
                        way == Way::kCheck || way == Way::kTurning ? "changes nothing" : joined(names, "<br>"));
  text += "  check --> forward\n";
  if (phases.contains(Way::kTurning))
    text +=
        "  forward -- \"a failure, or --rollback\" --> turning\n  turning -- no --> forward\n  turning -- yes --> "
        "back\n";
  if (phases.contains(Way::kBackToKept)) text += "  turning -- \"only with data loss\" --> back-to-kept\n";
  return text + "```\n";
}

std::string line_of(const Stage& stage) {
  Words requests;
  for (const Row& row : stage.rows.rows) {
    if (row.order) requests.push_back(fmt::format("`{}`{}: {}", row.name, row.condition ? "?" : "", row.whom));
  }
  return fmt::format("| {} | `{}`{} | {} | {} |\n", title_of(stage.way), name_of(stage.phase),
                     stage.applies != nullptr ? "?" : "", stage.says, fmt::join(requests, "; "));
}

}  // namespace

std::string tables_in_markdown() {
  std::string text =
      "# The steps of each operation\n\n`matriarch operation tables` generates this page from the state machines of "
      "the [long-running operations](long-running-operations.md).\nA question mark marks a phase or request that runs "
      "only when it is needed.\n";
  for (const Operation::Kind& kind :
       std::vector<Operation::Kind>{RollingRestart(), Restore(), MajorUpgrade(), BackupRun(), Rotation(), Renewal(),
                                    StoreMove(), Import(), SiteMove(), SiteFollow()}) {
    const Operation operation(kind);
    const StateMachine& machine = machine_of(operation);
    text += fmt::format("\n## {}\n\n", operation.name());
    if (std::ranges::count(machine.stages, Way::kTurning, &Stage::way) > 0) text += diagram_of(machine) + "\n";
    text += "| direction | phase | description | requests and their recipients |\n| --- | --- | --- | --- |\n";
    for (const Stage& stage : machine.stages) text += line_of(stage);
  }
  return text;
}

}  // namespace matriarch::operations
