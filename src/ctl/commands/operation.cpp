// operation: shows the long operation of the cluster, follows it, stops it and lets it go on.
#include "checks/operation.hpp"
#include "checks/advice.hpp"
#include "ctl/console.hpp"
#include "model/json_fields.hpp"
#include "operations/driver/desk.hpp"
#include "operations/machines/manual.hpp"

namespace matriarch::ctl {
namespace {

using operations::Lane;

// Backups have a lane of their own. It is chosen only if a backup is the one operation under way.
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
    context.out() << "No operation is under way.\n";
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

// Waits up to 30 s until this member runs no step. Returns "" once it runs none, else what it still does or why that is
// not known.
std::string await_end_of_step(Context& context, Console& console, const std::string& name, const std::string& api_url) {
  using namespace std::chrono_literals;
  std::string doing, told;
  for (auto wait = context.waiting(30s, 200ms); wait.again();) {
    const auto answer = context.call({.api_url = api_url,
                                      .method = "POST",
                                      .endpoint = "matriarch/steps/progress",
                                      .body = fmt::format(R"({{"id":"{}"}})", operations::kStepUnderWay)});
    if (answer && (answer->status == 404 || answer->status == 501)) return "only this version of Matriarch ends a step";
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
  if (!doubts.empty()) throw Failure{"the operation is stopped, but a step may still run:" + doubts};
}

}  // namespace

int run_operation(Context& context, Words words) {
  Words actions;
  bool now = false;
  Arguments arguments(
      context, "[show|follow|stop|resume|tables]",
      "The restore, upgrade, rolling restart, rotation, move of the store or backup that is under way\n\nCommands:\n"
      "  show    Its steps, and how far it is (the default)\n"
      "  follow  Print what it does until it ends; the exit code is that of its own command\n"
      "  stop    Ask the members for nothing more. What they are doing, they finish, unless --now\n"
      "  resume  Let one that has stopped go on, and follow it\n"
      "  tables  Print what each kind does, as Markdown");
  arguments.rest(actions)
      .flag("--now", now, "With stop: also end the step under way, with all its processes")
      .parse(std::move(words));
  const std::string action = actions.empty() ? "show" : actions.front();
  if (actions.size() > 1 || !operations::has({"show", "follow", "stop", "resume", "tables"}, action))
    arguments.fail("expected one of show, follow, stop, resume, tables");
  if (now && action != "stop") arguments.fail("--now only goes with stop");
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
  context.store(cluster);  // a member's API will not do: only the store has the operation's lines
  return console.carry_out([&] {
    if (!found || (action != "follow" && found->state == operations::State::kEnded))
      throw Failure{"no operation is under way"};
    if (action != "follow" && lane == Lane::kBackups) throw Failure{"a backup runs to its end"};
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
