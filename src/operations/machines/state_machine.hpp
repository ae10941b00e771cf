// The table of a kind of operation: its ways, their phases, and for each phase rows that say what is asked of whom.
//
// A row counts only if its condition holds, and the next begins when it has ended. Any row may be carried out again,
// wholly or in part.
#pragma once

#include <fmt/format.h>

#include <functional>

#include "operations/machines/orders.hpp"

namespace matriarch::operations {

// A failure after which nothing is taken back by itself: the operator has to look first.
struct NeedsOperator : Failure {
  using Failure::Failure;
};

// One look of a row. It changes the operation, and may say where that goes on; a row fails by throwing Failure.
struct Turn {
  Operation& operation;
  const Reports& reports;

  enum class Then { kNextRow, kSameRow, kSamePhase, kNextPhase, kElsewhere };
  Then then = Then::kNextRow;
  model::Milliseconds pause{0};

  const model::Cluster& cluster() const { return *reports.cluster; }
  // Null if it has no key in the store.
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
  // Makes the members end the steps that they still run for an earlier row.
  void end_steps() { ++operation.endings; }
  void take(Way way);
  // It goes forward again from where it has turned, or stops there if it had failed or was stopped before.
  void refuse_way_back(const std::string& why);
  void await_decision(const std::string& why);
  void stop(const std::string& failure);
  void end(const std::string& failure = {});
};

using Condition = std::function<bool(const Turn&)>;
using Act = std::function<void(Turn&)>;
using OnFailure = std::function<void(Turn&, const std::string& failure)>;

struct Row {
  std::string name;  // in the record
  std::string_view whom = {};
  Condition condition = {};
  std::function<Order(const Turn&)> order = {};
  Act take = {};
  OnFailure on_failure = {};
  std::size_t skips_on_failure = 0;
  bool spares_silent = false, takes_failures = false, is_change = false;
};

// One row or several, as tables are written.
struct Rows {
  std::vector<Row> rows;

  explicit Rows(Row row) : rows{std::move(row)} {}
  Rows(std::initializer_list<Rows> groups);

  Rows when(const Condition& condition) &&;
  // What the last of these rows does once all reports are in.
  Rows then(Act take) &&;
  // Handles a failure in these rows, in place of Table::on_failure. The rest of these rows is left out.
  Rows otherwise(const OnFailure& on_failure) &&;
  Rows or_warn(const std::string& before = {}) &&;
  // Members that are silent become `late`, and it goes on without them.
  Rows sparing() &&;
  // Neither silence nor a failure of a member fails the row: its `then` finds them in the reports.
  Rows whatever_comes() &&;
  // The answers are shown by --json.
  Rows as_change() &&;
};

struct Whom {
  std::string_view says;  // for the manual
  Words (*pick)(const Turn&);
  bool is_awaited = false;  // while nobody is picked, the row waits; otherwise it is passed over
};

Rows act(std::string name, Act take);
Rows order(std::string name, std::string_view whom, std::function<Order(const Turn&)> make);
// Waits until `is_so`. After `limit` it calls `when_late`, if there is one, and goes on.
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
  bool begins_anew = false;                           // a new driver begins it at its first row
  bool (*needs_command)(const Operation&) = nullptr;  // for what only the operator's command knows
};

struct StateMachine {
  std::vector<Stage> stages;
  // What a failure leads to. Not called for the checks: there a failure ends the operation, or refuses the way back.
  void (*on_failure)(Turn&, const std::string& failure);
  void (*conclude)(Turn&);
  // The command that goes on with the operation, as "restore --finish".
  std::string (*command)(const Operation&);
  // Whether a way back may be offered. The members are still asked before it is taken. Null: this kind has none.
  bool (*has_way_back)(const Operation&) = nullptr;

  // One that can be taken back needs every member: it numbers its phases, and waits for a member that is silent.
  bool needs_everybody() const { return has_way_back != nullptr; }
  const Stage* find(Way way, std::optional<Phase> phase) const;
};

// Makes the names of the rows unique within each phase: the second "stop" becomes "stop-2".
StateMachine checked(StateMachine machine);

}  // namespace matriarch::operations
