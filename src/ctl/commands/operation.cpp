// operation: shows, follows, stops or resumes the cluster's operation.
#include "checks/operation.hpp"
#include "checks/advice.hpp"
#include "ctl/console.hpp"
#include "model/json_fields.hpp"
#include "operations/driver/desk.hpp"
#include "operations/machines/manual.hpp"

namespace matriarch::ctl {
namespace {

using operations::Lane;

// Backups have a lane of their own. That lane is chosen only if a backup is the only operation in progress.
Lane lane_in_use(Context& context, const std::string& cluster) {
  const auto view = context.read(cluster);
  const auto is_busy = [&](Lane lane) {
    return checks::read_operation(operations::record_in(*view, lane)).is_under_way();
  };
  return !is_busy(Lane::kCluster) && is_busy(Lane::kBackups) ? Lane::kBackups : Lane::kCluster;
}

void show_operation(Context& context, const std::string& cluster, const std::optional<Operation>& operation) {
  auto document = context.begin_document("operation", cluster);
  document["operation"] = operation ? boost::json::value(operations::operation_document(*operation, 0)) : nullptr;
  if (context.answers_in_json()) return context.print_json(document);
  if (!operation) {
    context.out() << "No operation is in progress.\n";
    return;
  }
  const checks::OperationNote note = checks::read_operation(operations::write_record(*operation));
  Words lines{checks::position_text(note)};
  if (note.is_under_way()) {
    std::ranges::copy(operations::plan_in_words(*operation), std::back_inserter(lines));
    std::ranges::copy(checks::detail_lines(note, context.wall_now()), std::back_inserter(lines));
    if (!note.stopped.empty()) lines.push_back(note.stopped);
    for (const checks::Step& step : checks::decisions_in(note, context.wall_now()))
      lines.push_back("next: " + checks::advice_from(step, context.invocation(), cluster, "").text());
  }
  context.out() << fmt::format("{}\n", fmt::join(lines, "\n"));
}

// Waits up to 30 s for this member to finish its step. Returns "" if it has, and otherwise what it is still doing or
// why that is unknown.
std::string await_end_of_step(Context& context, Console& console, const std::string& name, const std::string& api_url) {
  using namespace std::chrono_literals;
  std::string doing, told;
  for (auto wait = context.waiting(30s, 200ms); wait.again();) {
    const auto answer = context.call({.api_url = api_url,
                                      .method = "POST",
                                      .endpoint = "matriarch/steps/progress",
                                      .body = fmt::format(R"({{"id":"{}"}})", operations::kStepUnderWay)});
    if (answer && (answer->status == 404 || answer->status == 501))
      return "its version of Matriarch cannot abort a step";
    const auto news = object_if_ok(answer);
    doing = news ? model::text_at(*news, "progress") : describe(answer);
    if (doing.empty()) break;
    if (std::exchange(told, doing) != doing) console.say(fmt::format("    {}: {}", name, doing));
  }
  return doing;
}

void await_end_of_steps(Context& context, Console& console, const Operation& operation) {
  std::string doubts;
  for (const auto& [name, api_url] : operation.members) {
    if (const std::string doubt = await_end_of_step(context, console, name, api_url); !doubt.empty())
      doubts += fmt::format("\n  {}: {}", name, doubt);
  }
  if (!doubts.empty()) throw Failure{"the operation was stopped, but a step may still be running:" + doubts};
}

}  // namespace

int run_operation(Context& context, Words words) {
  Words actions;
  bool now = false;
  Arguments arguments(context, "[show|follow|stop|resume|tables]",
                      "Manage the operation in progress: a restore, upgrade, rolling restart, rotation, store move or "
                      "backup\n\nCommands:\n  show    Show its steps and progress (the default)\n  follow  Print its "
                      "progress until it ends, and exit as its original command would\n  stop    Start no further "
                      "step. Members finish their current step, unless --now is given\n  resume  Continue a stopped "
                      "operation, and follow it\n  tables  Print the steps of every kind of operation, as Markdown");
  arguments.rest(actions)
      .flag("--now", now, "With stop: also abort the current step, and terminate its processes")
      .parse(std::move(words));
  const std::string action = actions.empty() ? "show" : actions.front();
  if (actions.size() > 1 || !operations::has({"show", "follow", "stop", "resume", "tables"}, action))
    arguments.fail("expected one of show, follow, stop, resume, tables");
  if (now && action != "stop") arguments.fail("--now can only be used with stop");
  if (action == "tables") {
    context.out() << operations::tables_in_markdown();
    if (context.answers_in_json()) context.print_json(boost::json::object{{"text", operations::tables_in_markdown()}});
    return 0;
  }
  context.load();
  const std::string cluster = context.cluster_name(std::nullopt);
  const Lane lane = lane_in_use(context, cluster);
  Console console(context, cluster, lane);
  const auto found = console.find();
  if (action == "show") return show_operation(context, cluster, found), 0;
  context.store(cluster);  // needs the store itself, not a member's API: only the store has the operation's output
  return console.carry_out([&] {
    if (!found || (action != "follow" && found->state == operations::State::kEnded))
      throw Failure{"no operation is in progress"};
    if (action != "follow" && lane == Lane::kBackups) throw Failure{"a backup cannot be stopped or resumed"};
    if (context.is_dry_run()) return console.say(fmt::format("Would {} {}", action, found->name())), 0;
    if (action != "stop") return console.exit_code(action == "follow" ? console.follow(true) : console.pass_on({}));
    const Operation stopped = console.pass_on({.what = operations::Word::What::kStop, .ends_steps = now});
    if (now) await_end_of_steps(context, console, stopped);
    console.details()["operation"] = operations::operation_document(stopped, stopped.said);
    if (!context.answers_in_json()) show_operation(context, cluster, stopped);
    return 0;
  });
}

}  // namespace matriarch::ctl
