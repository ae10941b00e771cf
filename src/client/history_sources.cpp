#include "client/history_sources.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include "client/client.hpp"
#include "client/facts.hpp"
#include "model/event_book.hpp"
#include "model/json_fields.hpp"
#include "settings/history.hpp"
#include "system/file.hpp"

namespace matriarch::client {
namespace {

std::string own_history_directory(const Client& client) {
  if (client.settings().postgresql.data_dir.empty()) return {};
  for (const auto& directory : settings::history_directories(client.local_configuration().raw, client.settings())) {
    if (::access(directory.c_str(), R_OK | X_OK) == 0) return directory;
  }
  return {};
}

boost::json::object remembered_members(Client& client, const HistorySources& sources) {
  if (!sources.directory.empty()) return settings::members_in(sources.read(settings::kConfigHistoryFile));
  if (!client.asks_member() && only_this_node(client.settings()).members.empty()) return {};
  const std::string url = client.asks_member() ? client.api_url() : client.settings().restapi.api_url();
  const auto answer = client.call({.api_url = url, .endpoint = "matriarch/history/members", .timeout = kProbe});
  const auto members = object_if_ok(answer);
  // Patroni answers any path with its status.
  return members && !members->contains("patroni") ? *members : boost::json::object();
}

model::Cluster cluster_with(const boost::json::object& members) {
  model::Cluster cluster;
  for (const auto& entry : members) {
    const model::MemberName name{std::string(entry.key())};
    cluster.members[name] = {.name = name, .api_url = model::text_at(members, entry.key())};
  }
  return cluster;
}

}  // namespace

model::Cluster members_noted_here(Client& client) {
  const HistorySources sources{.directory = own_history_directory(client)};
  return cluster_with(settings::members_in(sources.read(settings::kConfigHistoryFile)));
}

std::vector<model::RecordedEvent> HistorySources::read(const char* file) const {
  if (directory.empty()) return {};
  const auto text = system::read_file(directory + file, 64U << 20);
  if (!text && text.error().code != ENOENT) throw Failure{text.error().message()};
  return model::read_event_lines(text.value_or(""));
}

HistorySources find_history(Client& client, const std::string& cluster_name) {
  HistorySources sources;
  const bool is_ours = cluster_name == client.settings().scope;
  if (is_ours) sources.directory = own_history_directory(client);
  const auto view = client.try_read(cluster_name);
  if (view) {
    client.check_known(cluster_name, **view);
    sources.cluster = **view;
    return sources;
  }
  sources.store_error =
      fmt::format("cannot read cluster \"{}\" from {} ({})", cluster_name, client.store_kind(), view.error().what);
  const auto members = is_ours ? remembered_members(client, sources) : boost::json::object();
  sources.cluster = cluster_with(members);
  if (members.empty() && sources.directory.empty()) throw Failure{sources.store_error};
  return sources;
}

}  // namespace matriarch::client
