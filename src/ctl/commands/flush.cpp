// flush: discard what is scheduled.
#include <fmt/format.h>
#include <fmt/ostream.h>

#include "ctl/asking/arguments.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/failure.hpp"
#include "ctl/asking/local_zone.hpp"
#include "ctl/asking/selection.hpp"
#include "ctl/tally.hpp"

namespace matriarch::ctl {
namespace {

using namespace std::chrono_literals;

int flush_restarts(Context& context, Tally& tally, const std::string& cluster_name, const Selection& selection) {
  const auto cluster = context.read(cluster_name);
  const auto members = select_members(context, *cluster, cluster_name, selection);
  if (!tally.is_dry_run()) confirm_members(context, members, selection);
  for (const auto* member : members) {
    if (!has_scheduled_restart(context, *member)) {
      fmt::print(context.out(), "No scheduled restart for member {}\n", member->name);
      continue;
    }
    const auto sent = tally.send(*member, {.method = "DELETE", .endpoint = "restart"});
    if (!sent) continue;
    const auto& answer = *sent;
    if (!answer || answer->status >= 400) tally.report("flush scheduled restart", *member, answer);
    else fmt::print(context.out(), "Success: flush scheduled restart for member {}\n", member->name);
  }
  return tally.exit_code();
}

int flush_switchover(Context& context, Tally& tally, const std::string& cluster_name) {
  const auto cluster = context.read(cluster_name);
  if (!cluster->failover || !cluster->failover->scheduled_at) {
    context.out() << "No pending scheduled switchover\n";
    return 0;
  }
  for (const auto* member : client::leader_first(*cluster)) {
    const auto sent = tally.send(*member, {.method = "DELETE", .endpoint = "switchover", .timeout = 15s});
    if (!sent) return 0;
    const auto& answer = *sent;
    if (answer && answer->status == 200) {
      context.out() << "Success: scheduled switchover deleted\n";
      return 0;
    }
    if (answer && answer->status == 404) {
      context.out() << "Failed: no switchover is scheduled\n";
      return 1;
    }
    if (answer) fmt::print(context.out(), "Failed: member={}, status_code={}, ({})\n", member->name, answer->status, answer->body);
    else fmt::print(context.streams().err, "{} - WARNING - Member {} is not accessible: {}\n", stamp(context.wall_now()), member->name, answer.error().what);
  }
  if (tally.only_says("PUT", "failover")) return 0;
  tally.details["written_to_store"] = true;
  fmt::print(context.streams().err, "{} - WARNING - Failing over to DCS\n", stamp(context.wall_now()));
  fmt::print(context.out(), "{} Could not find any accessible member of cluster {}\n", stamp_with_fraction(context.wall_now()), cluster_name);
  const auto written = context.wait(context.store(cluster_name).write_failover({}, cluster->failover_revision, context.store_timeout()));
  if (!written && context.strict()) throw Failure{"could not remove the scheduled switchover from the store: " + written.error().what};
  return 0;
}

}  // namespace

int run_flush(Context& context, Words words) {
  std::optional<std::string> role;
  Selection selection{.action = "flush"};
  Tally tally(context);
  Arguments arguments(context, cluster_argument(context) + " [MEMBER_NAMES]... {restart|switchover}", "Cancel scheduled restarts or a scheduled switchover");
  arguments.option("-r,--role", role, "Select only members with this role").flag("--force", selection.force, "Do not ask for confirmation").rest(selection.names);
  arguments.parse(std::move(words));
  const bool names_only_target = context.strict() && (selection.names == Words{"restart"} || selection.names == Words{"switchover"});
  const auto cluster_name = names_only_target ? context.cluster_name(std::nullopt) : require_cluster(context, arguments, selection.names);
  if (selection.names.empty()) arguments.fail("Missing argument '{restart|switchover}'. Choose from:\n\trestart,\n\tswitchover");
  const std::string target = selection.names.back();
  selection.names.pop_back();
  if (target != "restart" && target != "switchover") arguments.fail_choice("'{restart|switchover}'", target, "'restart', 'switchover'");
  selection.role = role_of(arguments, role);
  selection.role_name = role.value_or("any");
  tally.details["target"] = target;
  tally.details["written_to_store"] = false;
  return tally.carry_out(cluster_name, [&] {
    return target == "restart" ? flush_restarts(context, tally, cluster_name, selection) : flush_switchover(context, tally, cluster_name);
  });
}

}  // namespace matriarch::ctl
