// rolling-restart and upgrade-minor.
#include "client/member_steps.hpp"
#include "ctl/console.hpp"
#include "ctl/showing/handover_warnings.hpp"
#include "model/timestamp.hpp"
#include "operations/machines/kinds.hpp"

namespace matriarch::ctl {
namespace {

int run_rolling(Context& context, Words words, const std::string& summary, bool is_upgrade) {
  Words names;
  bool force = false, attached = false;
  std::optional<std::string> version, since;
  Tally tally(context);
  Arguments arguments(context, "[CLUSTER_NAME]", summary);
  if (is_upgrade)
    arguments.option("--to", version, "New minor version, already installed on every node, such as 15.7", "VERSION");
  else
    arguments.option("--since", since, "Skip members that have been restarted since this time", "TIME");
  add_attached(arguments, attached);
  arguments.flag("--force", force, "Do not ask for confirmation").rest(names);
  arguments.parse(std::move(words));
  if (is_upgrade && operations::version_number(version.value_or("")) == 0)
    arguments.fail("--to must be the new version as printed by `postgres --version`, such as 15.7");
  if (since && !model::parse_timestamp(*since))
    arguments.fail(
        fmt::format("Invalid value for '--since': '{}' is not a timestamp such as 2030-05-29T04:32:00Z", *since));
  const auto cluster = context.cluster_in(names);
  return tally.carry_out(cluster, [&] {
    Console console(context, cluster);
    console.require_free_lane();
    const Facts facts = client::gather(context, cluster, kProbe);
    refuse_loss_of(warn_of_unkept_slots(context, facts));
    if (facts.members.size() > 1) client::tell_unlogged_tables(context, facts.cluster);
    const bool is_sure = force || tally.is_dry_run() ||
                         context.prompt().confirm(fmt::format(
                             "Restart PostgreSQL on every member of {}, one at a time, with one switchover?", cluster));
    if (!is_sure) throw Aborted{};
    Operation operation(operations::RollingRestart{.to = version.value_or(""), .since = since.value_or("")});
    operation.is_dry_run = tally.is_dry_run();
    operation.is_attached = attached;
    operation = console.check(std::move(operation));
    if (tally.is_dry_run())
      tally.details["plan"] = boost::json::value_from(std::get<operations::RollingRestart>(operation.kind).plan);
    if (operation.state == operations::State::kRunning) operation = console.submit(std::move(operation));
    note_answers(tally, operation);
    return console.exit_code(operation);
  });
}

}  // namespace

int run_rolling_restart(Context& context, Words words) {
  return run_rolling(context, std::move(words),
                     "Restart PostgreSQL on all members: first the standbys, then, after a switchover, the old "
                     "primary. Stops at the first problem",
                     false);
}

int run_upgrade_minor(Context& context, Words words) {
  return run_rolling(context, std::move(words),
                     "Restart all members on a new PostgreSQL minor version, which must already be installed on every "
                     "node. Stops at the first problem",
                     true);
}

}  // namespace matriarch::ctl
