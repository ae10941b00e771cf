// The deliberate bugs of long operations: most take a row or a phase out of a table.
#include "simulation/bugs.hpp"
#include "simulation/sim_operations.hpp"

namespace matriarch::simulation {
namespace {

using operations::Phase;
using operations::StateMachine;
using operations::Way;

Bugs in_operations(const OperationBugs& bugs) {
  return {.operations = std::make_shared<OperationBugs>(bugs)};
}

Bugs with_machine(void (*change)(StateMachine&)) {
  return in_operations({.change_machine = change});
}

Bugs in_import(OperationBugs bugs) {
  bugs.is_of_import = true;
  return in_operations(bugs);
}

void change_row(StateMachine& machine, Way way, Phase phase, std::string_view name,
                const operations::Rows& replacement) {
  for (operations::Stage& stage : machine.stages) {
    for (operations::Row& row : stage.rows.rows) {
      if (stage.way != way || stage.phase != phase || row.name != name) continue;
      row = replacement.rows.front();
      row.name = name;
    }
  }
}

void leave_out_row(StateMachine& machine, Way way, Phase phase, std::string_view name) {
  change_row(machine, way, phase, name, operations::act("", {}));
}

void hold_only_the_primary(StateMachine& machine) {
  constexpr operations::Whom kPrimary{
      "", [](const operations::Turn& turn) { return operations::Words{turn.operation.primary}; }};
  change_row(machine, Way::kForward, Phase::kHold, "hold", operations::ask(operations::step::kHold, kPrimary));
}

// It takes the entry back, although the side may have been opened.
void turn_back_when_opening_fails(StateMachine& machine) {
  for (operations::Stage& stage : machine.stages) {
    if (stage.phase != Phase::kStart || stage.rows.rows.front().name != "open-side") continue;
    stage.rows.rows.front().on_failure = [](operations::Turn& turn, const std::string& /*failure*/) {
      auto& import = turn.as<operations::Import>();
      import.open = other(import.open);
      import.task = operations::ImportTask::kCallOff;
      turn.take(Way::kForward);
    };
  }
}

}  // namespace

std::vector<NamedBug> operation_bugs() {
  return {
      {"old-driver-obeyed", "a member runs a step whoever asks for it", kByChance,
       in_operations({.obeys_any_driver = true})},
      {"hold-is-volatile", "a held member takes part again after a power cut", kByChance,
       in_operations({.hold_is_volatile = true})},
      {"nothing-kept-aside", "a restore replaces the primary's data without keeping it", kByChance,
       in_operations({.keeps_nothing_aside = true})},
      {"standbys-not-held", "only the primary is taken out of the cluster", kByChance,
       with_machine(hold_only_the_primary)},
      {"promotion-not-noted", "a restore offers its way back after the new timeline has begun", kByChance,
       with_machine(
           [](StateMachine& machine) { leave_out_row(machine, Way::kForward, Phase::kEndRecovery, "no-way-back"); })},
      {"start-not-noted", "an upgrade offers its way back after the new server has run", kByChance,
       with_machine(
           [](StateMachine& machine) { leave_out_row(machine, Way::kForward, Phase::kStartPrimary, "may-run"); })},
      {"copy-not-noted", "an upgrade offers the standby that it copies anew as a way back", kByChance,
       with_machine(
           [](StateMachine& machine) { leave_out_row(machine, Way::kForward, Phase::kEmptyKept, "no-way-back"); })},
      {"store-not-reset", "the store goes on telling who has the data of before", kByChance,
       with_machine(
           [](StateMachine& machine) { leave_out_row(machine, Way::kForward, Phase::kReset, "reset-store"); })},
      {"clients-left-waiting", "the way back does not let PgBouncer's clients in", kByChance,
       with_machine(
           [](StateMachine& machine) { leave_out_row(machine, Way::kBack, Phase::kResumeClients, "tell-poolers"); })},
      {"silent-ones-forgotten", "members whose part was left for later stay held", kByChance,
       with_machine([](StateMachine& machine) {
         std::erase_if(machine.stages, [](const operations::Stage& stage) { return stage.phase == Phase::kLate; });
       })},
      {"late-step-obeyed", "a side of an import takes a step from a member that was replaced", kByChance,
       in_import({.obeys_late_steps = true})},
      {"closed-after-the-mark", "a cut waits for its mark before it closes the open side", kByChance,
       in_import({.closes_after_the_mark = true})},
      {"sequences-left-behind", "a cut takes no sequences along", kByChance, in_import({.leaves_sequences = true})},
      {"side-not-closed", "a cut opens one side without closing the other", kByChance,
       in_import(
           {.change_machine =
                [](StateMachine& machine) { leave_out_row(machine, Way::kForward, Phase::kCross, "close-side"); }})},
      {"cut-taken-back", "a failure after the entry opens the side of before", kByChance,
       in_import({.change_machine = turn_back_when_opening_fails})},
      {"side-left-closed", "a cut that is called off opens nothing", kByChance,
       in_import(
           {.change_machine =
                [](StateMachine& machine) { leave_out_row(machine, Way::kForward, Phase::kUndo, "open-side"); }})},
  };
}

}  // namespace matriarch::simulation
