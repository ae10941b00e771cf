// member: removes a lost member, or readmits a removed one.
#include <fmt/format.h>
#include <fmt/ostream.h>

#include <algorithm>

#include "client/configuring/config_write.hpp"
#include "client/configuring/read_only.hpp"
#include "client/drain.hpp"
#include "client/roster.hpp"
#include "ctl/asking/maintenance_note.hpp"
#include "ctl/commands/commands.hpp"
#include "ctl/tally.hpp"
#include "model/json_fields.hpp"
#include "model/json_merge.hpp"
#include "store/layout/records.hpp"

namespace matriarch::ctl {
namespace {

Failure is_living(const model::MemberName& name, std::string_view sign) {
  return Failure{
      fmt::format("{} is still running: {}. Run `matriarch leave` on its host, or stop its service first (in "
                  "Kubernetes, delete its Pod)",
                  name, sign)};
}

// The name in the response is compared because the address may belong to another member by now.
bool answers_as(Context& context, const std::string& api_url, const model::MemberName& name) {
  const auto answer = context.call({.api_url = api_url, .endpoint = "patroni", .timeout = kProbe});
  return model::text_at(model::object_at(object_in(answer), "patroni"), "name") == name.text;
}

void require_absence(const model::Cluster& cluster, const model::MemberName& name) {
  if (cluster.is_led_by(name)) throw is_living(name, "it holds the leader lock");
  if (cluster.members.contains(name)) throw is_living(name, "its key is in the store");
  if (!cluster.leader)
    throw Failure{
        fmt::format("there is no primary, and {} may have the newest data. Run `matriarch why-no-leader` first", name)};
}

// What the cluster still has of a member.
struct Remains {
  bool in_store = false, vote = false, slot = false, row = false;
  bool any() const { return in_store || slot || row; }
};

// Throws Failure for a member that must not be removed, such as one that is still running.
Remains remains_of(Context& context, const model::Cluster& cluster, const model::MemberName& name) {
  const auto store = context.store_members();
  if (store && !store->has_leader) throw Failure{describe(*store)};
  const auto* in_store = store ? store->find(name.text) : nullptr;
  if (in_store != nullptr && in_store->name != name.text) in_store = nullptr;
  const auto& entries = cluster.roster.entries;
  if (in_store == nullptr && !entries.contains(name) && !cluster.members.contains(name))
    throw Failure{fmt::format("{} is not a member. `{} status` lists the members, including lost ones", name,
                              context.invocation())};
  require_absence(cluster, name);
  if (in_store != nullptr && in_store->is_alive) throw is_living(name, "its embedded store responds");
  if (entries.contains(name) && answers_as(context, entries.at(name).api_url, name))
    throw is_living(name, "its REST API responds");
  const bool has_row = entries.contains(name) ? !entries.at(name).is_removed() : !in_store->is_witness;
  return {.in_store = in_store != nullptr,
          .vote = in_store != nullptr && in_store->votes,
          .slot = has_row && std::ranges::contains(cluster.status.retain_slots, model::slot_name_of(name)),
          .row = has_row};
}

void say_what_goes(Context& context, const model::Cluster& cluster, const model::MemberName& name,
                   const Remains& remains) {
  std::vector<std::string_view> parts;
  if (remains.in_store) parts.emplace_back(remains.vote ? "its vote" : "its membership of the store");
  if (remains.slot) parts.emplace_back("its replication slot");
  if (remains.row) parts.emplace_back("its row in status");
  fmt::print(context.out(), "Removing {} drops {}. Its data is not touched.\n", name, fmt::join(parts, ", "));
  if (cluster.config && model::object_at(cluster.config->document, "slots").contains(model::slot_name_of(name)))
    fmt::print(context.progress(),
               "Its replication slot is permanent, and retains WAL until you run: {} edit-config -s slots.{}=null\n",
               context.invocation(), model::slot_name_of(name));
}

void require_done(const client::StoreAnswer<void>& done, std::string_view what) {
  if (!done) throw Failure{fmt::format("{}: {}. You can safely repeat the command", what, done.error())};
}

// A removed member must not stay in maintenance, because `drain` on other hosts would wait for that maintenance to end.
void end_maintenance(Context& context, const std::string& cluster_name, const model::MemberName& name) {
  const auto cluster = context.read(cluster_name);
  boost::json::object document = cluster->configuration();
  if (!model::object_at(model::object_at(document, "matriarch"), "maintenance").contains(name.text)) return;
  model::merge_patch(document, client::maintenance_patch(*cluster, name.text, std::nullopt));
  const std::string failure =
      failure_of([&] { client::write_configuration(context, cluster_name, *cluster, document); });
  if (!failure.empty())
    fmt::print(context.streams().err, "Warning: {}. To end the member's maintenance, run: {} maintenance {} off\n",
               failure, context.invocation(), name);
}

void end_read_only(Context& context, const std::string& cluster_name, const model::MemberName& name) {
  const auto cluster = context.read(cluster_name);
  if (!client::read_only_members(*cluster).contains(name)) return;
  const std::string failure =
      failure_of([&] { client::write_read_only(context, cluster_name, *cluster, name, std::nullopt); });
  if (!failure.empty())
    context.warn("{}. To remove the member's read replica role, run: {} read-only {} off", failure,
                 context.invocation(), name);
}

// The vote is removed first because that step may be refused, and then nothing has changed yet.
void remove_member(Context& context, Tally& tally, const std::string& cluster_name, const model::MemberName& name,
                   bool force) {
  const auto cluster = context.read(cluster_name);
  const Remains remains = remains_of(context, *cluster, name);
  tally.details["removes"] = {{"vote", remains.vote}, {"slot", remains.slot}, {"row", remains.row}};
  if (!remains.any()) return fmt::print(context.out(), "{} has already been removed\n", name);
  say_what_goes(context, *cluster, name, remains);
  if (tally.only_says("PUT", std::string(store::layout::kRoster))) return;
  if (!force) {
    if (!context.prompt().confirm(fmt::format("Remove {} from {}?", name, cluster_name))) throw Aborted{};
    remains_of(context, *context.read(cluster_name), name);  // the member may have started during the prompt
  }
  if (remains.in_store)
    require_done(context.embedded_store().remove(name.text), "could not remove the member from the store");
  const auto strike = [&](model::Cluster& now) {
    const model::RosterEntry unlisted{.last_seen = context.wall_now()};
    now.roster.entries.try_emplace(name, unlisted).first->second.state = model::RosterEntry::State::kRemoved;
  };
  require_done(client::change_roster(context, cluster_name, strike),
               "could not remove the member from the member list, so its replication slot remains");
  end_maintenance(context, cluster_name, name);
  end_read_only(context, cluster_name, name);
  fmt::print(context.out(), "{} was removed from {}\n", name, cluster_name);
  fmt::print(context.progress(),
             "Its disks still hold the cluster's passwords and keys. To replace them, run: {} rotate-secrets\n",
             context.invocation());
}

void allow_member(Context& context, Tally& tally, const std::string& cluster_name, const model::MemberName& name) {
  if (!context.read(cluster_name)->roster.has_removed(name))
    throw Failure{fmt::format("{} is not a removed member of {}", name, cluster_name)};
  if (tally.only_says("PUT", std::string(store::layout::kRoster))) return;
  require_done(
      client::change_roster(context, cluster_name, [&](model::Cluster& now) { now.roster.entries.erase(name); }),
      "could not write the member list");
  fmt::print(context.out(), "{} can rejoin: {}start its service\n", name,
             context.settings().uses_embedded_store() ? "move its consensus directory aside, and " : "");
}

}  // namespace

int run_member(Context& context, Words words) {
  Words given;
  bool force = false;
  std::optional<std::string> cluster_option;
  const bool allows = !words.empty() && words.front() == "allow";
  const bool removes = !words.empty() && words.front() == "remove";
  Tally tally(context, allows ? "member allow" : "member remove");
  Arguments arguments(
      context, "remove|allow NAME",
      "Remove a lost member (its vote, replication slot and row in status), or allow a removed member to rejoin");
  arguments.flag("--force", force, "Do not ask for confirmation")
      .option("--cluster", cluster_option, "Cluster name (default: the configured cluster)")
      .rest(given);
  arguments.parse(std::move(words));
  if (!allows && !removes) arguments.fail("Missing command: the first argument must be 'remove' or 'allow'.");
  if (given.size() < 2) arguments.fail("Missing argument 'NAME'.");
  arguments.allow_at_most(2, given);
  const std::string cluster_name = context.cluster_name(cluster_option);
  const model::MemberName name(given[1]);
  context.store(cluster_name);  // needs the store itself, not a member's API
  return tally.carry_out(cluster_name, [&] {
    tally.details["member"] = name.text;
    if (allows)
      allow_member(context, tally, cluster_name, name);
    else
      remove_member(context, tally, cluster_name, name, force);
    return 0;
  });
}

}  // namespace matriarch::ctl
