// reload.
#include <fmt/format.h>
#include <fmt/ostream.h>

#include "ctl/asking/arguments.hpp"
#include "ctl/commands/commands.hpp"
#include "client/member_events.hpp"
#include "ctl/asking/selection.hpp"
#include "ctl/tally.hpp"
#include "model/json_fields.hpp"
#include "model/member_view.hpp"

namespace matriarch::ctl {
namespace {

int reload_members(Context& context, Tally& tally, const std::string& cluster_name, const Selection& selection) {
  const auto cluster = context.read(cluster_name);
  const auto members = select_members(context, *cluster, cluster_name, selection);
  if (!tally.is_dry_run()) confirm_members(context, members, selection);
  const auto loop_wait = std::chrono::duration<double>(model::modes_of(*cluster).loop_wait).count();
  // The answer is Patroni's 202 whatever came of it: that is in the member's events.
  model::Cluster watched;
  for (const auto* member : members) {
    if (context.strict() && !tally.is_dry_run()) watched.members[member->name] = *member;
  }
  std::map<std::string, std::uint64_t> seen;
  client::fetch_events(context, watched, seen);
  bool is_login_refused = false;
  for (const auto* member : members) {
    const auto sent = tally.send(*member, {.method = "POST", .endpoint = "reload"});
    if (!sent) continue;
    const auto& answer = *sent;
    if (answer && answer->status == 202) fmt::print(context.out(), "Reload request received for member {} and will be processed within {} seconds\n", member->name, loop_wait);
    else if (answer && answer->status == 200) fmt::print(context.out(), "No changes to apply on member {}\n", member->name);
    else tally.report("reload", *member, answer);
    is_login_refused = is_login_refused || (answer && answer->status == 401);
  }
  if (is_login_refused && context.strict() && !context.answers_in_json())
    fmt::print(context.streams().err, "If you changed restapi.authentication in the configuration files, the agents still expect the old credentials. Reload the service on each host with systemctl. To avoid this next time, change the password with `{} rotate-secrets`\n", context.invocation());
  for (const auto& event : client::fetch_events(context, watched, seen)) {
    const bool is_refused = event.kind == "reload_refused";
    if (!is_refused && event.kind != "reload_incomplete") continue;
    const std::string reason = model::text_at(event.details, "reason");
    fmt::print(context.streams().err, "{}: {}: {}\n", is_refused ? "Error" : "Warning", event.member, reason);
    if (const auto* member = watched.find(model::MemberName(event.member)); member && is_refused) tally.correct(*member, reason);
  }
  return tally.exit_code();
}

}  // namespace

int run_reload(Context& context, Words words) {
  std::optional<std::string> role;
  Selection selection{.action = "reload"};
  Tally tally(context);
  Arguments arguments(context, cluster_argument(context) + " [MEMBER_NAMES]...", "Reload the configuration of members");
  arguments.option("-r,--role", role, "Reload only members with this role").flag("--force", selection.force, "Do not ask for confirmation").rest(selection.names);
  arguments.parse(std::move(words));
  const auto cluster_name = require_cluster(context, arguments, selection.names);
  selection.role = role_of(arguments, role);
  selection.role_name = role.value_or("any");
  return tally.carry_out(cluster_name, [&] { return reload_members(context, tally, cluster_name, selection); });
}

}  // namespace matriarch::ctl
