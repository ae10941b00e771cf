// What an operation does next: a pure function of its value and of what is reported.
#pragma once

#include "operations/machines/word.hpp"

namespace matriarch::operations {

const StateMachine& machine_of(const Operation& operation);

struct Move {
  Operation operation;
  // Nothing: it has come to another row, whose reports are empty, or does not run any more. An order counts only when
  // the operation is on record as it is here.
  std::optional<Order> order;
};
// REQUIRES: it runs.
Move next(const StateMachine& machine, Operation operation, const Reports& reports);

// The phases of its present way.
std::vector<const Stage*> plan_of(const StateMachine& machine, const Operation& operation);
std::string sentence_of(const Stage& stage, const Operation& operation);
// Numbered, with a mark at the present one.
Words plan_in_words(const Operation& operation);
// Whether only the operator's command can drive it now: it is attached, or its phase needs a secret.
bool needs_command(const Operation& operation);

// The operation after that request. It has no driver then, unless the request changes nothing. Throws Failure.
Operation after(Word word, Operation operation, const Reports& reports);

}  // namespace matriarch::operations
