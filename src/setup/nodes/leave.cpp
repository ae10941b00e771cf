#include "setup/nodes/leave.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <filesystem>

#include "client/member_steps.hpp"
#include "client/roster.hpp"
#include "host/debian_cluster.hpp"
#include "host/disks.hpp"
#include "host/node_service.hpp"
#include "host/server_unit.hpp"
#include "host/systemd.hpp"
#include "model/archive.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/store_status.hpp"
#include "system/file.hpp"

namespace matriarch::setup {
namespace {

using namespace std::chrono_literals;

// Members that are down are included.
std::vector<std::string> names_in_store(const Client& client) {
  std::vector<std::string> names;
  const auto status = client.embedded_store().status().value_or(nullptr);
  for (const auto& member : model::decode<model::StoreStatus>(status).members) names.push_back(member.name);
  return names;
}

// This node's vote is removed while the others can still agree on the change, and while this node's own store can still
// ask them. An earlier attempt may already have removed it.
void give_up_vote(Client& client, bool skips_checks) {
  const std::string& me = client.settings().name.text;
  const auto names = names_in_store(client);
  if (!names.empty() && std::find(names.begin(), names.end(), me) == names.end()) return;
  client::mark_as_removed(client, me);
  const auto removed = client.embedded_store().remove(me);
  if (removed || skips_checks) return;
  throw Failure{
      fmt::format("could not remove this node from the store: {}. To leave anyway, add --skip-cluster-checks, and then "
                  "run this on another node: matriarch member remove {}",
                  removed.error(), me)};
}

// Refuses to remove the store's only vote.
void check_vote(const Client& client) {
  const auto members = client.store_members();
  const checks::StoreMember* own = members ? members->find(client.settings().name.text) : nullptr;
  if (own != nullptr && own->votes && members->voters == 1)
    throw Failure{
        "this node has the store's only vote, so the other members would stop without it. Add a third member first, "
        "with `matriarch invite`. To shut down the whole cluster, run `leave` on the other nodes first. Nothing was "
        "changed"};
}

void hand_over_first(Client& client, const model::Cluster& cluster) {
  const auto& me = client.settings().name;
  if (!cluster.is_led_by(me)) return;
  const boost::json::object body{{"leader", me.text}};
  const auto answer = client.call({.api_url = cluster.leader_member()->api_url,
                                   .method = "POST",
                                   .endpoint = "switchover",
                                   .body = model::write_json(body),
                                   .timeout = 60s});
  if (!answer || answer->status != 200)
    throw Failure{fmt::format("{} is the primary, and the switchover failed: {}. Nothing was changed", me.text,
                              describe(answer))};
}

// True if no other node has ever joined, so that there can be no other copy of the data and no other primary.
bool was_always_alone(const model::Settings& settings) {
  const auto* embedded = std::get_if<model::EmbeddedStoreSettings>(&settings.store);
  return embedded != nullptr && embedded->peers.empty() && !std::filesystem::exists(embedded->peers_file);
}

// Without an agent to advance it, the archive's slot would keep all WAL.
void remove_archive_slot(Client& client, const std::string& data_dir) {
  const std::string slot = fmt::format("{}/pg_replslot/{}", data_dir, model::kArchiveSlot);
  if (!system::exists(slot) || (!system::exists(data_dir + "/postmaster.pid") && system::remove_tree(slot))) return;
  client.tell(
      "A remaining replication slot will retain all WAL. To drop it, run: SELECT pg_drop_replication_slot('{}')",
      model::kArchiveSlot);
}

// Returns a server that `create --from` adopted to whatever managed it before. The result names that manager, or is
// empty.
std::string give_server_back(const model::Settings& settings) {
  const auto debian = host::debian_cluster_on(settings.postgresql.data_dir);
  if (debian) return must(host::give_server_back(*debian)) ? "Debian's scripts" : "";
  return must(host::give_back_to_unit(settings.postgresql.data_dir));
}

}  // namespace

Departure plan_departure(Client& client, bool skips_checks) {
  const host::Files files(client.settings().scope);
  if (!std::filesystem::exists(files.configuration))
    throw Failure{
        fmt::format("{} does not exist, so this node was not set up by `create` or `join`. Stop its service, and then "
                    "run this on another node: matriarch member remove {}",
                    files.configuration, client.settings().name.text)};
  client.load(files.configuration);
  const auto settings = client.settings();
  const auto cluster = client.try_read(settings.scope);
  if (!cluster && !skips_checks)
    throw Failure{fmt::format(
        "the cluster is unreachable ({}). To remove the node from this host anyway, add --skip-cluster-checks",
        cluster.error().what)};
  const bool is_witness = settings.postgresql.data_dir.empty();
  const std::size_t members = !cluster                         ? 0
                              : settings.uses_embedded_store() ? names_in_store(client).size()
                                                               : (*cluster)->members.size();
  const bool is_last = members == 1 && !is_witness;
  const bool may_go_back = !is_witness && (is_last || (!cluster && was_always_alone(settings)));
  const bool may_have_last_copy = !is_witness && (is_last || !cluster);
  if (const auto disk = may_have_last_copy ? host::missing_data_disk(settings.postgresql.data_dir) : std::nullopt)
    throw Failure{
        fmt::format("{} is not mounted, and may hold the last copy of the data. Mount it, or remove it from "
                    "/etc/fstab. Nothing was changed",
                    *disk)};
  const std::string question =
      is_last ? fmt::format(
                    "{} is the last node of {}, so the cluster will cease to exist. Its data is kept in {}. Continue?",
                    settings.name.text, settings.scope, settings.postgresql.data_dir)
              : fmt::format("Remove {} from {}?{}", settings.name.text, settings.scope,
                            is_witness ? "" : " Its data is kept in " + settings.postgresql.data_dir);
  return {.cluster = cluster.value_or(nullptr),
          .skips_checks = skips_checks,
          .is_last = is_last,
          .may_go_back = may_go_back,
          .question = question};
}

boost::json::object leave(Client& client, const Departure& departure) {
  const auto& [cluster, skips_checks, is_last, may_go_back, question] = departure;
  const auto settings = client.settings();
  const host::Files files(settings.scope);
  const bool is_witness = settings.postgresql.data_dir.empty();
  if (cluster && !is_last && !skips_checks) check_vote(client);
  boost::json::object document{
      {"left", settings.scope}, {"data_dir", settings.postgresql.data_dir}, {"changed", !client.is_dry_run()}};
  if (cluster && !is_last && cluster->is_led_by(settings.name)) client::tell_unlogged_tables(client, *cluster);
  if (client.is_dry_run()) {
    client.tell("{} would leave {}{}. Its service would stop, and {} would be removed", settings.name.text,
                settings.scope, is_last ? ", which would cease to exist" : "", files.configuration);
    return document;
  }
  if (cluster && !is_last) hand_over_first(client, *cluster);
  if (cluster && !is_last && settings.uses_embedded_store()) give_up_vote(client, skips_checks);
  must(host::systemctl({"disable", "--now", host::service_of(settings.scope)}));
  if (cluster && !is_last && !settings.uses_embedded_store()) client::mark_as_removed(client, settings.name.text);
  host::remove_node(settings);
  if (!is_witness) remove_archive_slot(client, settings.postgresql.data_dir);
  const std::string owner = may_go_back ? give_server_back(settings) : "";
  client.tell("{} has left {}", settings.name.text, settings.scope);
  if (!cluster)
    client.inform("The cluster was not told. Once it is reachable, run this on a member: matriarch member remove {}",
                  settings.name.text);
  if (!is_last)
    client.inform(
        "This host has had access to the cluster's secrets. To replace them, run this on a member: matriarch "
        "rotate-secrets");
  if (!owner.empty())
    client.tell(
        "PostgreSQL is running, and is managed by {} again. It still has the roles matriarch, matriarch_replicator and "
        "matriarch_rewinder, and the replication slots of former members (see pg_replication_slots)",
        owner);
  else if (!is_witness && is_last)
    client.tell(
        "The database is still in {}, and is stopped. To run it, see \"Starting the server without Matriarch\" in the "
        "manual",
        settings.postgresql.data_dir);
  else if (!is_witness)
    client.tell("Its data is still in {}. Remove that directory before this host joins again",
                settings.postgresql.data_dir);
  return document;
}

}  // namespace matriarch::setup
