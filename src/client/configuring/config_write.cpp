#include "client/configuring/config_write.hpp"

#include <fmt/format.h>

#include "client/client.hpp"
#include "client/configuring/config_change.hpp"
#include "client/configuring/hba_warning.hpp"
#include "client/member_steps.hpp"
#include "client/roles.hpp"
#include "model/authorship.hpp"
#include "model/json_text.hpp"
#include "model/masks.hpp"
#include "operations/machines/site_pair.hpp"
#include "settings/dynamic.hpp"
#include "settings/restart_needs.hpp"

namespace matriarch::client {
namespace {

namespace json = boost::json;

settings::TimingLimits limits_in(Client& client, const model::Cluster& cluster) {
  // The kind of store behind a member is not known here, so that member validates the timeouts.
  const auto kind = client.asks_member() ? model::StoreKind::kEmbedded : client.settings().store_kind();
  return settings::limits_of(kind,
                             client.asks_member() ? model::Neighbours::kMatriarch : model::neighbours_in(cluster));
}

model::ConfigKey config_key_of(const model::Cluster& cluster) {
  return cluster.config.value_or(model::ConfigKey());
}

void warn_of_doubts(Client& client, const model::Cluster& cluster, const json::object& wanted) {
  const auto accepted = settings::accept_dynamic(wanted, limits_in(client, cluster));
  if (!accepted) return;
  for (const auto* complaints : {&accepted->warnings, &accepted->fallbacks}) {
    for (const auto& complaint : *complaints) client.warn("{}", settings::to_sentence(complaint));
  }
}

// Patroni ignores `replaces`. With Patroni, only the read before the PUT guards against a concurrent change.
void write_through_member(Client& client, const std::string& cluster_name, const json::object& old,
                          const json::object& wanted) {
  if (config_key_of(*client.read(cluster_name)).document != old) throw ConcurrentChange();
  const auto answer = client.call({.api_url = client.api_url(),
                                   .method = "PUT",
                                   .endpoint = "config?replaces=" + model::checksum_of(old),
                                   .body = model::write_json(wanted),
                                   .timeout = std::chrono::seconds(40)});
  if (!answer) throw Failure{fmt::format("{}: run `show-config` to see whether the change was made", describe(answer))};
  if (answer->status == 409) throw ConcurrentChange();
  const char* hint =
      answer->status == 401 ? "\nOr set PATRONI_CTL_USERNAME and PATRONI_CTL_PASSWORD to an admin's credentials" : "";
  if (answer->status != 200) throw Failure{fmt::format("Config modification aborted: {}{}", describe(answer), hint)};
}

// The store has no place for an author. One member is told, and the other members learn the author from it.
void record_as_author(Client& client, const model::Cluster& cluster, const json::object& written) {
  const std::string body = model::write_json(json::object{{"mark", model::mark_of(written)}});
  std::string why;
  for (const auto* member : leader_first(cluster)) {
    if (!member->runs_matriarch()) continue;
    const auto answer = client.call({.api_url = member->api_url,
                                     .method = "POST",
                                     .endpoint = "matriarch/history/author",
                                     .body = body,
                                     .timeout = kProbe});
    if (answer && answer->status == 200) return;
    if (!answer || answer->status != 501) why = fmt::format("{}: {}", member->name, describe(answer));
  }
  if (!why.empty() && client.strict()) client.warn("could not record you as the author for `config history`: {}", why);
}

}  // namespace

std::string reasons_against(Client& client, const model::Cluster& cluster, const json::object& wanted) {
  if (!client.strict()) return {};
  std::vector<std::string> reasons;
  for (const auto& complaint :
       settings::refuse_change(config_key_of(cluster).document, wanted, limits_in(client, cluster), client.settings()))
    reasons.push_back(settings::to_sentence(complaint));
  return fmt::format("{}", fmt::join(reasons, "\n"));
}

namespace {

// The DR site would undo a change of a shared key within a second.
void require_own_keys(const model::Cluster& cluster, const json::object& wanted) {
  if (!model::other_site_in(wanted).exists() || model::site_leads(wanted)) return;
  if (const auto keys = operations::shared_keys_changed(cluster.configuration(), wanted); !keys.empty())
    throw Failure{
        fmt::format("{} is copied from the site that has the primary: change it there, or in a node's local "
                    "configuration file\nNothing was changed",
                    fmt::join(keys, ", "))};
}

}  // namespace

void require_storable(const json::object& wanted) {
  if (!settings::can_be_stored(wanted)) throw Failure{std::string(settings::kCannotBeStored) + "\nNothing was changed"};
}

void review_change(Client& client, Requests& requests, const std::string& cluster_name, const model::Cluster& cluster,
                   const json::object& wanted) {
  require_storable(wanted);
  if (const auto wrong = reasons_against(client, cluster, wanted); !wrong.empty())
    throw Failure{wrong + "\nNothing was changed"};
  if (!client.strict()) return;
  require_startable(client, cluster, wanted);
  warn_of_doubts(client, cluster, wanted);
  if (auto locked_out = warn_of_lock_out(client, cluster, wanted); !locked_out.empty())
    requests.details["locks_out"] = std::move(locked_out);
  std::vector<std::string> told;
  json::array names;
  for (const auto& [name, condition] : settings::restart_needs(config_key_of(cluster).document, wanted)) {
    told.push_back(condition.empty() ? name : fmt::format("{} ({})", name, condition));
    names.emplace_back(name);
  }
  if (told.empty()) return;
  requests.details["needs_restart"] = std::move(names);
  client.tell(
      "Changing {} requires a restart of PostgreSQL. If `status` then shows a pending restart, run: {} rolling-restart "
      "{}",
      fmt::join(told, ", "), client.invocation(), cluster_name);
}

void write_configuration(Client& client, const std::string& cluster_name, const model::Cluster& cluster,
                         const json::object& wanted) {
  const model::ConfigKey old = config_key_of(cluster);
  const auto real = model::with_real_values(wanted, old.document);
  if (!real) throw Failure{"Config modification aborted: " + real.error()};
  require_own_keys(cluster, *real);
  const json::object ordered = in_old_order(*real, old.document);
  if (client.asks_member()) return write_through_member(client, cluster_name, old.document, ordered);
  const auto write_over = [&](model::Revision revision) {
    return client.wait(client.store(cluster_name).write_config(ordered, revision, client.store_timeout()));
  };
  auto written = write_over(old.revision);
  // In Kubernetes the revision also moves with the roster and the history.
  if (!written && written.error().failure == ports::StoreFailure::kConflict) {
    const model::ConfigKey now = config_key_of(*client.read(cluster_name));
    if (now.revision != old.revision && now.document == old.document) written = write_over(now.revision);
  }
  if (written) return record_as_author(client, cluster, ordered);
  if (written.error().failure == ports::StoreFailure::kConflict) throw ConcurrentChange();
  throw Failure{fmt::format("Config modification aborted: {}", said_plainly(client.settings(), written.error().what))};
}

}  // namespace matriarch::client
