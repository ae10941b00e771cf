// What an operation does next: a pure function of the operation and the reports.
#pragma once

#include "operations/machines/word.hpp"

namespace matriarch::operations {

const StateMachine& machine_of(const Operation& operation);

struct Move {
  Operation operation;
  // Empty if the operation has reached another row, whose reports are empty, or is no longer running. An order may be
  // carried out only after `operation` has been written to the record.
  std::optional<Order> order;
};
// REQUIRES: the operation is running.
Move next(const StateMachine& machine, Operation operation, const Reports& reports);

// The phases of the operation's current Way.
std::vector<const Stage*> plan_of(const StateMachine& machine, const Operation& operation);
std::string sentence_of(const Stage& stage, const Operation& operation);
// The phases as a numbered list, with the current one marked.
Words plan_in_words(const Operation& operation);
// Whether only the operator's command can coordinate the operation now: it is attached, or its phase needs a secret.
bool needs_command(const Operation& operation);

// Applies the request. The result has no coordinator, unless the request changes nothing. Throws Failure.
Operation after(Word word, Operation operation, const Reports& reports);

}  // namespace matriarch::operations
