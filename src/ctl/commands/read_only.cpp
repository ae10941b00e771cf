// read-only: a read replica for reporting, which is never promoted and never a synchronous standby.
#include "client/configuring/read_only.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "ctl/asking/durations.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/tally.hpp"
#include "model/duration_text.hpp"
#include "settings/dynamic.hpp"
#include "setup/nodes/invite.hpp"

namespace matriarch::ctl {
namespace {

struct RoleChange {
  model::MemberName name;
  std::optional<model::Milliseconds> longest_report;  // unset: the member becomes an ordinary standby
  bool is_before_join = false, risks_no_failover = false;
};

std::string report_text(model::Milliseconds longest) {
  return model::duration_text(std::chrono::ceil<std::chrono::seconds>(longest));
}

void list_read_only(Context& context, Tally& tally, const model::Cluster& cluster) {
  boost::json::object members;
  for (const auto& [name, longest] : client::read_only_members(cluster)) {
    context.tell("{}: read replica, for queries of up to {}", name, report_text(longest));
    members[name.text] = {{"longest_report_seconds", std::chrono::ceil<std::chrono::seconds>(longest).count()}};
  }
  if (members.empty()) context.tell("No member is a read replica");
  tally.details["read_only"] = std::move(members);
}

void require_spare_standby(Context& context, const model::Cluster& cluster, const RoleChange& change) {
  const model::Member* member = cluster.find(change.name);
  if (member == nullptr) {
    if (change.is_before_join || cluster.roster.entries.contains(change.name)) return;
    throw Failure{fmt::format("there is no member {}. If it has not joined yet, add --before-join", change.name)};
  }
  if (cluster.is_led_by(change.name))
    throw Failure{fmt::format("{} is the primary. Run `{} switchover` first", change.name, context.invocation())};
  if (!member->runs_matriarch())
    throw Failure{fmt::format("{} runs Patroni, which does not support this role", change.name)};
  const bool has_another = std::ranges::any_of(cluster.members, [&](const auto& entry) {
    const auto& [name, other] = entry;
    return name != change.name && !cluster.is_led_by(name) && other.is_running() && !other.tags.nofailover() &&
           !other.tags.nosync();
  });
  if (has_another || change.risks_no_failover || client::has_taken_read_only(*member)) return;
  throw Failure{
      fmt::format("{} is the only standby that can be promoted or acknowledge commits. Add another member first, or "
                  "override this check with --risk-no-failover",
                  change.name)};
}

// Waits for the member itself to report the new role, because a member that runs version 0.4.0 ignores the setting.
void await_role(Context& context, const std::string& cluster_name, const RoleChange& change) {
  for (auto wait = context.waiting(std::chrono::seconds(30), model::Milliseconds(100)); wait.again();) {
    const auto cluster = context.read(cluster_name);
    const model::Member* member = cluster->find(change.name);
    if (member == nullptr) continue;
    if (!change.longest_report && !client::has_taken_read_only(*member)) return;
    if (!change.longest_report || !client::has_taken_read_only(*member)) continue;
    if (cluster->is_led_by(change.name))
      throw Failure{fmt::format("{} has become the primary in the meantime. Run `{} switchover`", change.name,
                                context.invocation())};
    if (!cluster->sync.is_voter(change.name)) return;
  }
  throw Failure{fmt::format("the role was saved, but {} has not applied it yet. The member needs Matriarch 0.5.0 or "
                            "later, and another standby must be available as the synchronous standby. See `{} status`",
                            change.name, context.invocation()),
                4};
}

void change_role(Context& context, Tally& tally, const std::string& cluster_name, const RoleChange& change) {
  const auto cluster = context.read(cluster_name);
  tally.details["member"] = change.name.text;
  if (change.longest_report)
    require_spare_standby(context, *cluster, change);
  else if (!client::read_only_members(*cluster).contains(change.name))
    throw Failure{fmt::format("{} is not a read replica", change.name)};
  if (tally.only_says("PUT", "config")) return;
  client::write_read_only(context, cluster_name, *cluster, change.name, change.longest_report);
  if (cluster->find(change.name) == nullptr) return context.tell("{} will apply the role when it starts", change.name);
  await_role(context, cluster_name, change);
  if (change.longest_report)
    return context.tell(
        "{} is now a read replica: it is never promoted or made synchronous, and queries on it can run for up to {}",
        change.name, report_text(*change.longest_report));
  context.tell("{} is now an ordinary standby", change.name);
  context.inform("{}", setup::strings_to_print_again(context, change.name.text));
}

}  // namespace

int run_read_only(Context& context, Words words) {
  Words given;
  RoleChange change;
  std::optional<std::string> longest, cluster_option;
  Tally tally(context);
  Arguments arguments(context, "[MEMBER_NAME {on|off}]",
                      "Make a member a read replica for reporting: it is never promoted or made synchronous, and WAL "
                      "replay does not cancel its queries.\n  Without MEMBER_NAME, list the read replicas");
  arguments
      .option("--longest-report", longest,
              "Terminate transactions on the replica after this time; until then the primary retains dead rows for "
              "them (default: 4h)",
              "DURATION")
      .flag("--before-join", change.is_before_join, "Set the role for a member that has not joined yet")
      .flag("--risk-no-failover", change.risks_no_failover, "Proceed even if no other standby could be promoted")
      .option("--cluster", cluster_option, "Cluster name (default: the configured cluster)")
      .rest(given);
  arguments.parse(std::move(words));
  arguments.allow_at_most(2, given);
  if (!given.empty() && (given.size() < 2 || (given[1] != "on" && given[1] != "off")))
    arguments.fail("Specify a member, followed by 'on' or 'off'.");
  const bool is_on = !given.empty() && given[1] == "on";
  if (longest && !is_on) arguments.fail("--longest-report can only be used with 'on'.");
  if (is_on) {
    change.longest_report = duration_of(arguments, "--longest-report", longest, settings::kUsualLongestReport);
    if (change.longest_report < std::chrono::seconds(1) || change.longest_report > settings::kMostLongestReport)
      arguments.fail("Invalid value for '--longest-report': it must be from 1s to 7d.");
  }
  const std::string cluster_name = context.cluster_name(cluster_option);
  return tally.carry_out(cluster_name, [&] {
    if (given.empty()) {
      list_read_only(context, tally, *context.read(cluster_name));
      return 0;
    }
    change.name = model::MemberName(given[0]);
    change_role(context, tally, cluster_name, change);
    return 0;
  });
}

}  // namespace matriarch::ctl
