#include "operations/machines/state_machine.hpp"

#include "checks/facts.hpp"
#include "model/timestamp.hpp"

namespace matriarch::operations {

model::DynamicSettings Turn::dynamic() const {
  return checks::dynamic_of({.store_kind = std::string(model::to_text(reports.store)), .cluster = cluster()});
}

std::string Turn::now_in_seconds() const {
  return model::format_timestamp(std::chrono::floor<std::chrono::seconds>(reports.now));
}

void Turn::look_again(model::Milliseconds after) {
  then = Then::kSameRow;
  pause = after;
}

void Turn::take(Way way) {
  if (operation.way == Way::kForward) operation.turned_at = operation.phase;
  operation.way = way;
  operation.phase.reset();
  operation.row.clear();
  then = Then::kElsewhere;
}

void Turn::refuse_way_back(const std::string& why) {
  take(Way::kForward);
  operation.phase = std::exchange(operation.turned_at, std::nullopt);
  operation.rollback.refusal = fit_for_record(why);
  if (operation.is_dry_run)
    end(why);
  else if (!operation.trouble.cause.empty())
    stop(std::exchange(operation.trouble.cause, {}));
  else if (!operation.rollback.stopped_before.empty())
    stop(std::exchange(operation.rollback.stopped_before, {}));
}

void Turn::await_decision(const std::string& why) {
  operation.state = State::kWaits;
  operation.stopped = why;
  operation.missing.clear();
  operation.row.clear();
  then = Then::kElsewhere;
}

void Turn::stop(const std::string& failure) {
  await_decision("stopped: " + first_line(failure));
  operation.state = State::kStopped;
  operation.trouble.failure = fit_for_record(failure);
}

void Turn::end(const std::string& failure) {
  await_decision(first_line(failure));
  operation.state = State::kEnded;
  operation.trouble.failure = fit_for_record(failure);
  if (!failure.empty() && operation.ending.exit_code == 0) operation.ending.exit_code = 1;
}

Rows::Rows(std::initializer_list<Rows> groups) {
  for (const Rows& group : groups) rows.insert(rows.end(), group.rows.begin(), group.rows.end());
}

Rows Rows::when(const Condition& condition) && {
  for (Row& row : rows)
    row.condition = [condition, own = row.condition](const Turn& turn) {
      return condition(turn) && (!own || own(turn));
    };
  return std::move(*this);
}

Rows Rows::then(Act take) && {
  rows.back().take = std::move(take);
  return std::move(*this);
}

Rows Rows::otherwise(const OnFailure& on_failure) && {
  for (std::size_t i = 0; i < rows.size(); ++i) {
    if (rows[i].on_failure) continue;
    rows[i].on_failure = on_failure;
    rows[i].skips_on_failure = rows.size() - i - 1;
  }
  return std::move(*this);
}

Rows Rows::or_warn(const std::string& before) && {
  return std::move(*this).otherwise([before](Turn& turn, const std::string& failure) { turn.warn(before + failure); });
}

Rows Rows::sparing() && {
  for (Row& row : rows) row.spares_silent = true;
  return std::move(*this);
}

Rows Rows::whatever_comes() && {
  for (Row& row : rows) row.takes_failures = true;
  return std::move(*this);
}

Rows Rows::as_change() && {
  for (Row& row : rows) row.is_change = true;
  return std::move(*this);
}

Rows act(std::string name, Act take) {
  return Rows(Row{.name = std::move(name), .take = std::move(take)});
}

Rows order(std::string name, std::string_view whom, std::function<Order(const Turn&)> make) {
  return Rows(Row{.name = std::move(name), .whom = whom, .order = std::move(make)});
}

Rows await(std::string name, const Condition& is_so, model::Milliseconds limit, const Act& when_late) {
  return act(std::move(name), [=](Turn& turn) {
    if (is_so(turn)) return;
    if (turn.reports.waited < limit)
      turn.look_again();
    else if (when_late)
      when_late(turn);
  });
}

Rows ask_for(std::string_view step, Whom whom, const std::function<json::object(const Turn&)>& arguments) {
  return order(std::string(step), whom.says, [=](const Turn& turn) -> Order {
    const Words members = whom.pick(turn);
    if (members.empty()) return whom.is_awaited ? Order(Wait{}) : NothingToDo{};
    return RunStep{members, std::string(step), arguments(turn)};
  });
}

const Stage* StateMachine::find(Way way, std::optional<Phase> phase) const {
  const auto found =
      std::ranges::find_if(stages, [&](const Stage& one) { return one.way == way && one.phase == phase; });
  return found == stages.end() ? nullptr : &*found;
}

StateMachine checked(StateMachine machine) {
  for (Stage& stage : machine.stages) {
    std::map<std::string, int> counts;
    for (Row& row : stage.rows.rows) {
      if (const int count = ++counts[row.name]; count > 1) row.name += fmt::format("-{}", count);
    }
  }
  return machine;
}

}  // namespace matriarch::operations
