// The state machine of a kind of operation: its directions (Way), their phases, and for each phase the rows that say
// what is requested from which members.
//
// A row runs only if its condition holds, and the next row begins when it has ended. Any row may be run again, in whole
// or in part.
#pragma once

#include <fmt/format.h>

#include <functional>

#include "operations/machines/orders.hpp"

namespace matriarch::operations {

// A failure that is not rolled back automatically: the operator has to investigate first.
struct NeedsOperator : Failure {
  using Failure::Failure;
};

// One evaluation of a row. It changes the operation, and may say where to continue. A row fails by throwing Failure.
struct Turn {
  Operation& operation;
  const Reports& reports;

  enum class Then { kNextRow, kSameRow, kSamePhase, kNextPhase, kElsewhere };
  Then then = Then::kNextRow;
  model::Milliseconds pause{0};

  const model::Cluster& cluster() const { return *reports.cluster; }
  // Null if the member has no key in the store.
  const model::Member* member(const std::string& name) const { return cluster().find(model::MemberName(name)); }
  // The dynamic configuration, as a document and as settings.
  json::object configuration() const { return cluster().configuration(); }
  model::DynamicSettings dynamic() const;
  std::string now_in_seconds() const;
  template <typename Kind>
  Kind& as() const {
    return std::get<Kind>(operation.kind);
  }

  // The results of the row's step, by member, of those that have completed it.
  template <typename Request, typename Result>
  std::map<std::string, Result> results(Step<Request, Result> /*step*/) const {
    std::map<std::string, Result> all;
    for (const auto& [name, report] : reports.by_member) {
      if (report.outcome == Report::Outcome::kDone) all[name] = decode<Result>(report.result);
    }
    return all;
  }
  // The result of a step that only one member was asked for.
  template <typename Request, typename Result>
  Result result(Step<Request, Result> step) const {
    const auto all = results(step);
    return all.empty() ? Result() : all.begin()->second;
  }

  void say(const std::string& text) const { operation.say(text); }
  void warn(const std::string& text) const { operation.say("Warning: " + text); }

  void look_again(model::Milliseconds after = {});
  void repeat_phase() { then = Then::kSamePhase; }
  void leave_phase() { then = Then::kNextPhase; }
  // Makes the members abort the steps that they are still running for an earlier row.
  void end_steps() { ++operation.endings; }
  void take(Way way);
  // Continues forward from where the operation turned, or stops there if it had failed or been stopped before.
  void refuse_way_back(const std::string& why);
  void await_decision(const std::string& why);
  void stop(const std::string& failure);
  void end(const std::string& failure = {});
};

using Condition = std::function<bool(const Turn&)>;
using Act = std::function<void(Turn&)>;
using OnFailure = std::function<void(Turn&, const std::string& failure)>;

struct Row {
  std::string name;  // stored in the record, so it must not change
  std::string_view whom = {};
  Condition condition = {};
  std::function<Order(const Turn&)> order = {};
  Act take = {};
  OnFailure on_failure = {};
  std::size_t skips_on_failure = 0;
  bool spares_silent = false, takes_failures = false, is_change = false;
};

// One row or several, from which the state machines are composed.
struct Rows {
  std::vector<Row> rows;

  explicit Rows(Row row) : rows{std::move(row)} {}
  Rows(std::initializer_list<Rows> groups);

  Rows when(const Condition& condition) &&;
  // What the last of these rows does once all reports are in.
  Rows then(Act take) &&;
  // Handles a failure in these rows, in place of StateMachine::on_failure. The rest of these rows is skipped.
  Rows otherwise(const OnFailure& on_failure) &&;
  Rows or_warn(const std::string& before = {}) &&;
  // Unreachable members become `late`, and the operation continues without them.
  Rows sparing() &&;
  // A member that fails or is unreachable does not fail the row: its `then` finds that in the reports.
  Rows whatever_comes() &&;
  // The answers are shown by --json.
  Rows as_change() &&;
};

struct Whom {
  std::string_view says;  // for `operation tables`
  Words (*pick)(const Turn&);
  bool is_awaited = false;  // if no member is picked, the row waits instead of being skipped
};

Rows act(std::string name, Act take);
Rows order(std::string name, std::string_view whom, std::function<Order(const Turn&)> make);
// Waits until `is_so`. After `limit` it calls `when_late`, if given, and continues.
Rows await(std::string name, const Condition& is_so, model::Milliseconds limit, const Act& when_late = {});
Rows ask_for(std::string_view step, Whom whom, const std::function<json::object(const Turn&)>& arguments);

template <typename Request, typename Result>
Rows ask(Step<Request, Result> step, Whom whom, std::type_identity_t<Request (*)(const Turn&)> request = nullptr) {
  return ask_for(step.name, whom, [request](const Turn& turn) { return encode(request ? request(turn) : Request()); });
}

struct Stage {
  Way way;
  Phase phase;
  std::string_view says;  // {primary}, {kept}, {from} and {to} are filled in
  Rows rows;
  bool (*applies)(const Operation&) = nullptr;
  bool begins_anew = false;                           // a new coordinator starts at the phase's first row
  bool (*needs_command)(const Operation&) = nullptr;  // for what only the operator's command knows
};

struct StateMachine {
  std::vector<Stage> stages;
  // Handles a failure. Not called for the checks, in which a failure ends the operation or refuses the rollback.
  void (*on_failure)(Turn&, const std::string& failure);
  void (*conclude)(Turn&);
  // The command that continues the operation, such as "restore --finish".
  std::string (*command)(const Operation&);
  // Whether a rollback may be offered. The members are still asked before it starts. Null if this kind has no rollback.
  bool (*has_way_back)(const Operation&) = nullptr;

  // An operation that can be rolled back needs every member: it numbers its phases, and waits for unreachable members.
  bool needs_everybody() const { return has_way_back != nullptr; }
  const Stage* find(Way way, std::optional<Phase> phase) const;
};

// Makes the names of the rows unique within each phase: the second "stop" becomes "stop-2".
StateMachine checked(StateMachine machine);

}  // namespace matriarch::operations
