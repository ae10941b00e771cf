#include "operations/machines/next.hpp"

#include <boost/algorithm/string/replace.hpp>

#include "operations/machines/import.hpp"
#include "operations/machines/kinds.hpp"

namespace matriarch::operations {
namespace {

using namespace std::chrono_literals;
using Outcome = Report::Outcome;

// Longer than an agent takes to restart.
constexpr model::Milliseconds kSparedAfter = 3s, kMissingAfter = 5s, kGivenUpAfter = 20s;
constexpr model::Milliseconds kPatienceWithoutLeader = 2min;

bool is_planned(const Stage& stage, const Operation& operation) {
  return stage.way == operation.way && (stage.applies == nullptr || stage.applies(operation));
}

// "45 % of the files", "120/480 kB (25%)".
std::int64_t percent_in(const std::string& progress) {
  const std::size_t sign = progress.find('%');
  const std::size_t last =
      sign == std::string::npos || sign == 0 ? std::string::npos : progress.find_last_not_of(' ', sign - 1);
  std::int64_t percent = 0, weight = 1;
  for (std::size_t at = last;
       at != std::string::npos && weight <= 100 && std::isdigit(static_cast<unsigned char>(progress[at])) != 0; --at) {
    percent += weight * (progress[at] - '0');
    weight *= 10;
  }
  return percent;
}

class Walk {
 public:
  Walk(const StateMachine& machine, Operation& operation, const Reports& reports)
      : machine_(machine),
        operation_(operation),
        reports_(reports),
        turn_{operation, reports},
        stage_(machine.find(operation.way, operation.phase)) {}

  std::optional<Order> step() {
    if (operation_.is_dry_run && !operation_.only_checks()) {
      for (const std::string& line : plan_in_words(operation_)) turn_.say(line);
      turn_.end();
    } else if (stage_ == nullptr || (row() == nullptr && !is_planned(*stage_, operation_))) {
      go_to_next_phase();
    } else if (row() == nullptr) {
      begin_phase();
    } else if (auto order = look_at(*row())) {
      return order;
    }
    ++operation_.sequence;
    operation_.news.progress.clear();
    if (operation_.state == State::kRunning) stop_missing();
    return std::nullopt;
  }

 private:
  const Row* row() const {
    const auto found = std::ranges::find(stage_->rows.rows, operation_.row, &Row::name);
    return found == stage_->rows.rows.end() ? nullptr : &*found;
  }

  void stop_missing() {
    operation_.stopped.clear();
    operation_.missing.clear();
  }

  void go_to_next_phase() {
    const auto later =
        stage_ == nullptr ? machine_.stages.begin() : machine_.stages.begin() + (stage_ - machine_.stages.data()) + 1;
    const auto found =
        std::find_if(later, machine_.stages.end(), [&](const Stage& one) { return is_planned(one, operation_); });
    operation_.row.clear();
    operation_.doing.clear();
    operation_.news.seconds_left = 0;
    if (found != machine_.stages.end()) {
      operation_.phase = found->phase;
    } else if (operation_.only_checks()) {
      turn_.take(operation_.way == Way::kCheck ? Way::kForward : Way::kBack);
    } else {
      machine_.conclude(turn_);
      turn_.end(failure_at_end());
    }
  }

  std::string failure_at_end() const {
    Words failures;
    if (!operation_.trouble.cause.empty())
      failures = {operation_.trouble.cause,
                  operation_.without_primary
                      ? "All changes were rolled back"
                      : "All changes were rolled back, and the cluster is online with its previous data"};
    for (const std::string& name : operation_.unstarted) {
      const model::Member* member = turn_.member(name);
      if (operation_.members.contains(name) && (member == nullptr || !member->is_running()))
        failures.push_back(fmt::format(
            "all steps have finished, but PostgreSQL is not running on {0}: run `why {0}` for the reason", name));
    }
    return joined(failures, "\n");
  }

  void begin_phase() {
    operation_.row = stage_->rows.rows.front().name;
    if (!machine_.needs_everybody() || operation_.only_checks()) return;
    const auto plan = plan_of(machine_, operation_);
    const auto since = reports_.now.time_since_epoch() - model::Milliseconds(operation_.resumed_ms);
    turn_.say(fmt::format("{:6.1f} s  {}/{} {}", std::max(0.0, std::chrono::duration<double>(since).count()),
                          std::ranges::find(plan, stage_) - plan.begin() + 1, plan.size(),
                          sentence_of(*stage_, operation_)));
  }

  // Returns the order that is to be carried out, or nothing if the row has ended.
  std::optional<Order> look_at(const Row& row) {
    std::size_t skips = 0;
    try {
      if (reports_.by_member.empty() && row.condition && !row.condition(turn_)) return go_on(row, 0);
      if (auto order = outstanding(row)) return order;
      if (was_interrupted(row)) return std::nullopt;
      take_reports(row);
    } catch (const NeedsOperator& failure) {
      if (operation_.only_checks())
        fail(failure.what());
      else
        turn_.stop(failure.what());
    } catch (const Failure& failure) {
      skips = row.skips_on_failure;
      if (row.on_failure)
        handle(row, failure.what());
      else
        fail(failure.what());
    }
    return go_on(row, skips);
  }

  void handle(const Row& row, const std::string& failure) {
    try {
      row.on_failure(turn_, failure);
    } catch (const Failure& again) {
      fail(again.what());
    }
  }

  void fail(const std::string& failure) {
    if (operation_.way == Way::kCheck)
      turn_.end(failure);
    else if (operation_.way == Way::kTurning)
      turn_.refuse_way_back(failure);
    else
      machine_.on_failure(turn_, failure);
    if (operation_.state != State::kStopped || !machine_.needs_everybody()) return;
    for (const auto& [name, report] : reports_.by_member) {
      if (report.outcome == Outcome::kFailed && operation_.members.contains(name) && name != operation_.primary)
        operation_.missing.push_back(name);
    }
  }

  std::optional<Order> go_on(const Row& row, std::size_t skips) {
    const std::vector<Row>& rows = stage_->rows.rows;
    const std::size_t following = static_cast<std::size_t>(&row - rows.data()) + 1 + skips;
    switch (turn_.then) {
      case Turn::Then::kSameRow:
        return Wait{turn_.pause};
      case Turn::Then::kSamePhase:
        operation_.row = rows.front().name;
        break;
      case Turn::Then::kNextRow:
        if (following < rows.size()) {
          operation_.row = rows[following].name;
          break;
        }
        [[fallthrough]];
      case Turn::Then::kNextPhase:
        go_to_next_phase();
        break;
      case Turn::Then::kElsewhere:
        break;
    }
    return std::nullopt;
  }

  // The row's order, while any report on it is missing.
  std::optional<Order> outstanding(const Row& row) {
    Order order = row.order ? row.order(turn_) : NothingToDo{};
    if (std::holds_alternative<NothingToDo>(order)) return std::nullopt;
    if (std::holds_alternative<Wait>(order)) {
      if (reports_.waited > kPatienceWithoutLeader)
        operation_.stopped = "there is no running primary: run `why` for the reason";
      return order;
    }
    Words asked{""};
    if (const auto* run = std::get_if<RunStep>(&order)) asked = run->members;
    if (const auto* call = std::get_if<CallMembers>(&order)) {
      asked.clear();
      for (const auto& entry : call->calls) asked.push_back(entry.first);
    }
    std::erase_if(asked, [&](const std::string& name) { return has_reported(row, name); });
    if (asked.empty()) return std::nullopt;
    if (std::holds_alternative<RunStep>(order)) note_waiting(asked);
    return order;
  }

  bool has_reported(const Row& row, const std::string& name) const {
    const auto found = reports_.by_member.find(name);
    if (found == reports_.by_member.end()) return false;
    return found->second.outcome != Outcome::kUnderWay ||
           ((row.spares_silent || row.takes_failures) && found->second.silent_for >= kSparedAfter);
  }

  void note_waiting(const Words& names) {
    stop_missing();
    operation_.news.progress.clear();
    operation_.news.seconds_left = 0;
    for (const auto& [name, report] : reports_.by_member) {
      if (!has(names, name)) continue;
      const std::string silence = fmt::format("{} is unreachable: {}", name, first_line(report.text));
      if (report.silent_for >= kGivenUpAfter && (!machine_.needs_everybody() || operation_.only_checks()))
        throw Failure(silence);
      if (report.silent_for >= kMissingAfter) {
        operation_.missing.push_back(name);
        operation_.stopped = silence;
      } else if (report.silent_for == 0s && !report.text.empty()) {
        operation_.news.progress[name] = fit_for_record(report.text);
        if (const std::int64_t percent = percent_in(report.text); percent > 0 && percent < 100)
          operation_.news.seconds_left = std::max<std::int64_t>(operation_.news.seconds_left,
                                                                1 + reports_.waited / 1s * (100 - percent) / percent);
      }
    }
  }

  // A step that was interrupted and then failed is retried under a new `sequence`.
  bool was_interrupted(const Row& row) const {
    return !row.takes_failures && std::ranges::any_of(reports_.by_member, [](const auto& entry) {
      return entry.second.outcome == Outcome::kFailed && entry.second.was_interrupted;
    });
  }

  void take_reports(const Row& row) {
    Words failures;
    for (const auto& [name, report] : reports_.by_member) {
      if (row.is_change) operation_.news.answers[name] = {report.status, first_line(report.text)};
      if (row.spares_silent && report.outcome == Outcome::kUnderWay && !has(operation_.late, name))
        operation_.late.push_back(name);
      if (report.outcome == Outcome::kFailed)
        failures.push_back(name.empty() ? report.text : name + ": " + report.text);
    }
    if (!row.takes_failures) refuse_for(failures);
    if (row.take) row.take(turn_);
  }

  const StateMachine& machine_;
  Operation& operation_;
  const Reports& reports_;
  Turn turn_;
  const Stage* stage_;
};

void leave_out(const std::string& name, const Word& word, Turn& turn) {
  Operation& operation = turn.operation;
  const auto& leader = turn.cluster().leader;
  const bool goes_back = word.what == Word::What::kRollback || operation.goes_back();
  if (name == operation.primary && !goes_back && (!leader || leader->name.text == name))
    throw Failure("the primary can be excluded only with --rollback");
  if (operation.members.size() == 1) throw Failure("--without: no member would be left");
  if (operation.members.erase(name) == 0)
    throw Failure(fmt::format("--without: {} is not part of this operation, or has already been excluded", name));
  std::erase(operation.late, name);
  turn.say(
      std::holds_alternative<StoreMove>(operation.kind)
          ? fmt::format(
                "Continuing without {}. Before it returns, configure it to use the same store as the other members.",
                name)
          : fmt::format("Continuing without {0}. If it still has its old data, it must never start with that data "
                        "again: run `member remove {0}`, and wipe its host before it rejoins.",
                        name));
}

}  // namespace

const StateMachine& machine_of(const Operation& operation) {
  // In the order of Operation::Kind.
  static const std::array machines{checked(rolling_machine()),   checked(restore_machine()),
                                   checked(upgrade_machine()),   checked(backup_machine()),
                                   checked(rotation_machine()),  checked(store_move_machine()),
                                   checked(import_machine()),    checked(renewal_machine()),
                                   checked(site_move_machine()), checked(site_follow_machine())};
  static_assert(std::tuple_size_v<decltype(machines)> == std::variant_size_v<Operation::Kind>);
  return machines.at(operation.kind.index());
}

Move next(const StateMachine& machine, Operation operation, const Reports& reports) {
  std::optional<Order> order = Walk(machine, operation, reports).step();
  return {std::move(operation), std::move(order)};
}

std::vector<const Stage*> plan_of(const StateMachine& machine, const Operation& operation) {
  std::vector<const Stage*> plan;
  for (const Stage& stage : machine.stages) {
    if (is_planned(stage, operation) || (stage.way == operation.way && stage.phase == operation.phase))
      plan.push_back(&stage);
  }
  return plan;
}

std::string sentence_of(const Stage& stage, const Operation& operation) {
  std::string text = boost::replace_all_copy(std::string(stage.says), "{primary}", operation.primary);
  if (const auto* upgrade = std::get_if<MajorUpgrade>(&operation.kind))
    boost::replace_all(text, "{kept}", upgrade->keep_back);
  if (const auto* move = std::get_if<StoreMove>(&operation.kind)) {
    boost::replace_all(text, "{from}", move->from);
    boost::replace_all(text, "{to}", move->to);
  }
  return text;
}

Words plan_in_words(const Operation& operation) {
  Words lines;
  for (const Stage* stage : plan_of(machine_of(operation), operation))
    lines.push_back(fmt::format("{:2}. {}{}", lines.size() + 1, sentence_of(*stage, operation),
                                stage->phase == operation.phase ? "  <- continues here" : ""));
  return lines;
}

bool needs_command(const Operation& operation) {
  if (operation.is_attached) return true;
  const StateMachine& machine = machine_of(operation);
  const auto plan =
      operation.phase ? std::vector{machine.find(operation.way, operation.phase)} : plan_of(machine, operation);
  const Stage* stage = plan.empty() ? nullptr : plan.front();
  return stage != nullptr && stage->needs_command != nullptr && stage->needs_command(operation);
}

Operation after(Word word, Operation operation, const Reports& reports) {
  Turn turn{operation, reports};
  const bool is_import = std::holds_alternative<Import>(operation.kind);
  if (word.what == Word::What::kCut && !is_import) throw Failure(operation.name() + " does not have a cutover");
  const bool has_new_task = is_import && give_import_new_task(word, turn);
  if (has_new_task) word = {};
  const bool turns = word.what == Word::What::kRollback && operation.way == Way::kForward;
  const bool is_as_wished = operation.state == State::kRunning && word.what != Word::What::kStop && !turns &&
                            word.without.empty() && word.finishes.value_or(operation.finishes) == operation.finishes &&
                            !word.is_attached && !needs_command(operation) && !has_new_task && !word.without_source;
  if (is_as_wished) return operation;
  if (word.what == Word::What::kRollback && !machine_of(operation).needs_everybody())
    throw Failure(operation.name() + " cannot be rolled back");
  for (const std::string& name : word.without) leave_out(name, word, turn);
  const bool has_stopped = turns && operation.state == State::kStopped;
  const std::string& why_stopped = operation.trouble.failure.empty() ? operation.stopped : operation.trouble.failure;
  operation.rollback = {.stopped_before = has_stopped ? why_stopped : ""};
  operation.finishes = word.what != Word::What::kRollback && word.finishes.value_or(operation.finishes);
  operation.accepts_loss = word.accepts_loss;
  operation.is_attached = word.is_attached;
  operation.lease = {.beat_at = operation.lease.beat_at};
  operation.ending.exit_code = 0;
  operation.trouble.failure.clear();
  operation.stopped.clear();
  operation.missing.clear();
  operation.offers.clear();
  operation.resumed_ms = reports.now.time_since_epoch() / 1ms;
  operation.state = word.what == Word::What::kStop ? State::kStopped : State::kRunning;
  if (word.what == Word::What::kStop) {
    operation.stopped = "stopped on request";
    operation.row.clear();  // what the phase has observed so far may be out of date when it resumes
    if (word.ends_steps) turn.end_steps();
  }
  if (word.what == Word::What::kRollback) operation.trouble.cause.clear();
  if (turns) turn.take(Way::kTurning);
  return operation;
}

}  // namespace matriarch::operations
