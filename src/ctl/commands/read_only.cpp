// read-only: a member for reports, which never leads and confirms no commits.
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
  std::optional<model::Milliseconds> longest_report;  // nothing: it becomes an ordinary member
  bool is_before_join = false, force = false;
};

std::string report_text(model::Milliseconds longest) {
  return model::duration_text(std::chrono::ceil<std::chrono::seconds>(longest));
}

void list_read_only(Context& context, Tally& tally, const model::Cluster& cluster) {
  boost::json::object members;
  for (const auto& [name, longest] : client::read_only_members(cluster)) {
    context.tell("{}: read-only, for reports of up to {}", name, report_text(longest));
    members[name.text] = {{"longest_report_seconds", std::chrono::ceil<std::chrono::seconds>(longest).count()}};
  }
  if (members.empty()) context.tell("No member is read-only");
  tally.details["read_only"] = std::move(members);
}

void require_spare_standby(Context& context, const model::Cluster& cluster, const RoleChange& change) {
  const model::Member* member = cluster.find(change.name);
  if (member == nullptr) {
    if (change.is_before_join || cluster.roster.entries.contains(change.name)) return;
    throw Failure{fmt::format("there is no member {}. For one that is yet to start, add --before-join", change.name)};
  }
  if (cluster.is_led_by(change.name))
    throw Failure{fmt::format("{} is the leader: first run `{} switchover`", change.name, context.invocation())};
  if (!member->runs_matriarch()) throw Failure{fmt::format("{} runs Patroni, which has no such role", change.name)};
  const bool has_another = std::ranges::any_of(cluster.members, [&](const auto& entry) {
    const auto& [name, other] = entry;
    return name != change.name && !cluster.is_led_by(name) && other.is_running() && !other.tags.nofailover() &&
           !other.tags.nosync();
  });
  if (has_another || change.force || client::has_taken_read_only(*member)) return;
  throw Failure{fmt::format(
      "without {} no standby could take over or confirm commits. Add another member first, or insist with --force",
      change.name)};
}

// Only the member itself can say that it goes by the change: one of 0.4.0 ignores it.
void await_role(Context& context, const std::string& cluster_name, const RoleChange& change) {
  for (auto wait = context.waiting(std::chrono::seconds(30), model::Milliseconds(100)); wait.again();) {
    const auto cluster = context.read(cluster_name);
    const model::Member* member = cluster->find(change.name);
    if (member == nullptr) continue;
    if (!change.longest_report && !client::has_taken_read_only(*member)) return;
    if (!change.longest_report || !client::has_taken_read_only(*member)) continue;
    if (cluster->is_led_by(change.name))
      throw Failure{
          fmt::format("{} has become the leader meanwhile: run `{} switchover`", change.name, context.invocation())};
    if (!cluster->sync.is_voter(change.name)) return;
  }
  throw Failure{fmt::format("the role is stored, but {} does not have it yet. It needs Matriarch 0.5.0, and commits "
                            "must have another standby to wait for: see `{} status`",
                            change.name, context.invocation()),
                4};
}

void change_role(Context& context, Tally& tally, const std::string& cluster_name, const RoleChange& change) {
  const auto cluster = context.read(cluster_name);
  tally.details["member"] = change.name.text;
  if (change.longest_report)
    require_spare_standby(context, *cluster, change);
  else if (!client::read_only_members(*cluster).contains(change.name))
    throw Failure{fmt::format("{} is not read-only", change.name)};
  if (tally.only_says("PUT", "config")) return;
  client::write_read_only(context, cluster_name, *cluster, change.name, change.longest_report);
  if (cluster->find(change.name) == nullptr) return context.tell("{} takes that role when it starts", change.name);
  await_role(context, cluster_name, change);
  if (change.longest_report)
    return context.tell("{} is read-only: it never leads, confirms no commits, and lets a report run for {}",
                        change.name, report_text(*change.longest_report));
  context.tell("{} is an ordinary member", change.name);
  context.inform("{}", setup::strings_to_print_again(context, change.name.text));
}

}  // namespace

int run_read_only(Context& context, Words words) {
  Words given;
  RoleChange change;
  std::optional<std::string> longest, cluster_option;
  Tally tally(context);
  Arguments arguments(context, "[MEMBER_NAME {on|off}]",
                      "Keep a member for reports: it never leads, confirms no commits, and replay cancels no query "
                      "there. Without a member: who has that role");
  arguments
      .option("--longest-report", longest,
              "End transactions there after this time, until which the primary keeps dead rows for them. Default: 4h",
              "DURATION")
      .flag("--before-join", change.is_before_join, "The member has yet to start for the first time")
      .flag("--force", change.force, "Also if no other standby could take over")
      .option("--cluster", cluster_option, "The cluster, when it is not the configured one")
      .rest(given);
  arguments.parse(std::move(words));
  arguments.allow_at_most(2, given);
  if (!given.empty() && (given.size() < 2 || (given[1] != "on" && given[1] != "off")))
    arguments.fail("Give a member, and then 'on' or 'off'.");
  const bool is_on = !given.empty() && given[1] == "on";
  if (longest && !is_on) arguments.fail("--longest-report goes with 'on'.");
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
