// demote-cluster and promote-cluster: from a cluster of its own to a standby cluster, and back.
#include <fmt/format.h>
#include <fmt/ostream.h>

#include "ctl/asking/arguments.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/asking/durations.hpp"
#include "ctl/failure.hpp"
#include "ctl/asking/local_zone.hpp"
#include "client/member_steps.hpp"
#include "client/operations/site_guard.hpp"
#include "ctl/showing/member_listing.hpp"
#include "ctl/tally.hpp"
#include "model/json_fields.hpp"
#include "model/json_merge.hpp"
#include "model/json_text.hpp"
#include "model/other_site.hpp"
#include "model/quantity.hpp"

namespace matriarch::ctl {
namespace {

namespace json = boost::json;
using namespace std::chrono_literals;

struct Change {
  std::string action, target_role, done;  // "demote", "standby_leader", "demoted"
  bool force = false;
  model::Milliseconds timeout{0};
};

std::string text_or_none(const model::Member* member, std::string model::Member::* field) { return member && !(member->*field).empty() ? member->*field : "None"; }

bool is_finished(const model::Cluster& now, const Change& change, const std::string& old_leader) {
  const auto* leader = now.leader_member();
  if (!leader || leader->role != change.target_role || !leader->is_running()) return false;
  const auto* old = now.find(model::MemberName(old_leader));
  return change.action != "demote" || (old && old->is_running());
}

int follow_change(Context& context, Tally& tally, const std::string& cluster_name, const Change& change, const std::string& old_leader) {
  std::string last;
  for (auto wait = context.waiting(change.timeout == 0ms ? system::kNoLimit : change.timeout, 1s); wait.again();) {
    const auto now = context.read(cluster_name);
    const auto* leader = now->leader_member();
    std::string line = fmt::format("cluster is unlocked: {}, leader role: {}, leader state: {}", now->is_unlocked() ? "True" : "False",
                                   text_or_none(leader, &model::Member::role), text_or_none(leader, &model::Member::state));
    if (change.action == "demote" && leader && leader->name.text != old_leader) {
      line += fmt::format(", previous leader state: '{}'", text_or_none(now->find(model::MemberName(old_leader)), &model::Member::state));
    }
    if (line != last) fmt::print(context.progress(), "{} {}\n", stamp(context.wall_now()), line);
    context.progress().flush();
    last = line;
    if (is_finished(*now, change, old_leader)) {
      tally.details["new_leader"] = leader->name.text;
      return 0;
    }
  }
  throw Failure{fmt::format("the cluster is not yet {} after {} s. The change continues; watch it with `list`", change.done,
                            std::chrono::duration_cast<std::chrono::seconds>(change.timeout).count()), 4};
}

void tell_success(Context& context, const std::string& cluster_name, const Change& change) {
  fmt::print(context.out(), "{} cluster is successfully {}\n{}", stamp(context.wall_now()), change.done, list_members(*context.read(cluster_name), cluster_name, {}));
}

operations::Addresses addresses_in(const json::object& section) {
  const auto text = [&](const char* key) { return section.contains(key) ? model::comparison_text(section.at(key)) : ""; };
  return {text("host"), text("port")};
}

// `make_patch` refuses what would lose commits.
int change_kind(Context& context, Tally& tally, const std::string& cluster_name, const Change& change, const std::function<json::object(const model::Cluster&)>& make_patch) {
  const auto cluster = context.read(cluster_name);
  const std::string noun = change.action == "demote" ? "demotion" : "promotion";
  if (!cluster->leader || !cluster->leader_member()) throw Failure{fmt::format("Cluster has no leader, {} is not possible", noun)};
  const auto& leader = *cluster->leader_member();
  if (leader.role == change.target_role) throw Failure{"Cluster is already in the required state"};
  context.out() << "Current cluster topology\n" << list_members(*cluster, cluster_name, {});
  const json::object patch = make_patch(*cluster);
  if (change.action == "demote") client::tell_unlogged_tables(context, *cluster);
  if (!change.force && !tally.is_dry_run() && !context.prompt().confirm(fmt::format("Are you sure you want to {} {} cluster?", change.action, cluster_name))) {
    throw Failure{"Aborted cluster " + noun};
  }
  const std::string body = model::write_json(patch, model::JsonSpacing::kSpaced);
  tally.details = {{"old_leader", leader.name.text}, {"new_leader", nullptr}};
  const auto sent = tally.send(leader, {.method = "PATCH", .endpoint = "config", .body = body, .timeout = 15s});
  if (!sent) return 0;
  const auto& answer = *sent;
  const std::string failed = fmt::format("Failed to {} {} cluster: ", change.action, cluster_name);
  if (!answer) throw Failure{failed + answer.error().what};
  if (answer->status != 200) throw Failure{fmt::format("{}{}/config PATCH status code={}, ({})", failed, failed, answer->status, answer->body)};
  return follow_change(context, tally, cluster_name, change, leader.name.text);
}

}  // namespace

int run_demote_cluster(Context& context, Words words) {
  Change change{.action = "demote", .target_role = "standby_leader", .done = "demoted"};
  std::optional<std::string> host, port, restore_command, slot, timeout;
  Words names;
  Tally tally(context);
  Arguments arguments(context, "[CLUSTER_NAME]", "Turn this cluster into a standby cluster");
  arguments.option("--host", host, "Host of the remote primary").option("--port", port, "Port of the remote primary", "INTEGER")
      .option("--restore-command", restore_command, "Command that fetches the remote primary's WAL from an archive")
      .option("--primary-slot-name", slot, "Replication slot to use on the remote primary")
      .option("--timeout", timeout, "How long to wait for the change to complete (default: no limit)").flag("--force", change.force, "Do not ask for confirmation").rest(names);
  arguments.parse(std::move(words));
  change.timeout = duration_of(arguments, "--timeout", timeout, 0ms);
  json::object section;
  if (host && !host->empty()) section["host"] = *host;
  if (port) {
    const auto number = model::parse_integer(*port);
    if (!number) arguments.fail(fmt::format("Invalid value for '--port': '{}' is not a valid integer.", *port));
    section["port"] = *number;
  }
  if (restore_command && !restore_command->empty()) section["restore_command"] = *restore_command;
  if (section.empty()) throw Failure{"At least --host, --port or --restore-command should be specified"};
  if (slot && !slot->empty()) section["primary_slot_name"] = *slot;
  const auto cluster_name = context.cluster_in(names);
  client::SiteGuard guard(context, cluster_name, addresses_in(section));
  auto other = client::SiteGuard::Other::kNotAsked;
  const auto make_patch = [&](const model::Cluster& cluster) {
    other = guard.check_demotion(section.contains("restore_command"));
    if (other == client::SiteGuard::Other::kFollows) section["keep_timeline"] = cluster.newest_timeline().value;
    if (other == client::SiteGuard::Other::kPromoted) {
      guard.tell_own_commits();
      section["may_discard"] = true;
    }
    return json::object{{"standby_cluster", section}};
  };
  return tally.carry_out(cluster_name, [&] {
    const int code = change_kind(context, tally, cluster_name, change, make_patch);
    if (other == client::SiteGuard::Other::kFollows && !tally.is_dry_run()) guard.require_last_checkpoint();
    if (!tally.is_dry_run()) tell_success(context, cluster_name, change);
    return code;
  });
}

int run_promote_cluster(Context& context, Words words) {
  Change change{.action = "promote", .target_role = "primary", .done = "promoted"};
  std::optional<std::string> timeout;
  Words names;
  Tally tally(context);
  Arguments arguments(context, "[CLUSTER_NAME]", "Promote a standby cluster, so that it accepts writes");
  bool accepts_loss = false;
  arguments.flag("--accept-loss", accepts_loss, "Proceed even though the other site accepts writes, or has commits that this site lacks").option("--timeout", timeout, "How long to wait for the change to complete (default: no limit)").flag("--force", change.force, "Do not ask for confirmation").rest(names);
  arguments.parse(std::move(words));
  change.timeout = duration_of(arguments, "--timeout", timeout, 0ms);
  const auto cluster_name = context.cluster_in(names);
  const auto make_patch = [&](const model::Cluster& cluster) {
    const json::object dynamic = cluster.configuration();
    const std::string loss = client::SiteGuard(context, cluster_name, addresses_in(model::object_at(dynamic, "standby_cluster"))).loss_of_promotion();
    if (!loss.empty() && !accepts_loss) throw Failure{loss + "\nNothing was changed. To promote this site anyway, add --accept-loss"};
    if (!loss.empty()) fmt::print(context.streams().err, "Warning: {}\n", loss);
    json::object patch{{"standby_cluster", nullptr}};
    if (model::other_site_in(dynamic).exists()) patch["matriarch"].emplace_object()["other_site"] = {{"closed", nullptr}, {"promote_from", nullptr}};
    return patch;
  };
  return tally.carry_out(cluster_name, [&] {
    const int code = change_kind(context, tally, cluster_name, change, make_patch);
    if (!tally.is_dry_run()) tell_success(context, cluster_name, change);
    return code;
  });
}

}  // namespace matriarch::ctl
