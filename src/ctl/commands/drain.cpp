// drain: waits for this host's turn and moves its roles to other members, so that the host can be shut down.

#include "client/drain.hpp"
#include "client/successor.hpp"
#include "ctl/asking/durations.hpp"
#include "ctl/asking/maintenance_note.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/tally.hpp"
#include "model/timestamp.hpp"
#include "system/clock.hpp"

namespace matriarch::ctl {

int run_drain(Context& context, Words words) {
  bool ends = false;
  std::optional<std::string> timeout, warm_timeout;
  AnnouncedMaintenance announced;
  Tally tally(context);
  Arguments arguments(
      context, "",
      "Wait until this host can safely be shut down, and move its roles to other members "
      "(/usr/share/doc/matriarch/os-patching.md).\n  Exit code: 0 ready for shutdown, 1 refused, 4 timed out");
  arguments.option("--timeout", timeout, "How long to wait for the other members (default: 1h)", "DURATION")
      .option("--warm-timeout", warm_timeout,
              "How long the next primary may warm its cache first; 0 skips warming (default: 5m)", "DURATION")
      .flag("--end", ends, "Return this host to service without a reboot");
  announced.add_to(arguments);
  arguments.parse(std::move(words));
  if (ends && (timeout || announced.duration || announced.reason))
    arguments.fail("--end cannot be used with --timeout, --for or --reason.");
  if (context.asks_member() || context.settings().name.empty())
    throw Failure{"run this command on the node that you want to drain, as root or postgres"};
  if (!announced.duration) announced.duration = "1h";
  if (!announced.reason) announced.reason = "drained for a reboot";
  const auto note = [&] {
    boost::json::object made = announced.note(context, arguments);
    made["booted_at"] =
        model::format_timestamp(std::chrono::floor<std::chrono::seconds>(context.wall_now() - system::boot_time()));
    return made;
  };
  note();  // rejects an invalid option before the wait
  const std::string cluster = context.cluster_name(std::nullopt);
  const auto patience = duration_of(arguments, "--timeout", timeout, std::chrono::hours(1));
  const auto warm_within = duration_of(arguments, "--warm-timeout", warm_timeout, client::kWarmWithin);
  return tally.carry_out(cluster, [&] {
    if (ends)
      client::end_drain(context, tally);
    else
      client::drain(context, tally, note, patience, warm_within);
    return 0;
  });
}

}  // namespace matriarch::ctl
