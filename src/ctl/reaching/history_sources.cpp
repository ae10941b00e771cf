#include "ctl/reaching/history_sources.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include "ctl/failure.hpp"
#include "ctl/reaching/facts.hpp"
#include "model/event_book.hpp"
#include "model/json_fields.hpp"
#include "settings/history.hpp"
#include "system/file.hpp"

namespace matriarch::ctl {
namespace {

std::string own_history_directory(const Context& context) {
  if (context.settings().postgresql.data_dir.empty()) return {};
  for (const auto& directory : settings::history_directories(context.local_configuration().raw, context.settings())) {
    if (::access(directory.c_str(), R_OK | X_OK) == 0) return directory;
  }
  return {};
}

boost::json::object remembered_members(Context& context, const HistorySources& sources) {
  if (!sources.directory.empty()) return settings::members_in(sources.read(settings::kConfigHistoryFile));
  if (!context.asks_member() && only_this_node(context.settings()).members.empty()) return {};
  const std::string url = context.asks_member() ? context.api_url() : context.settings().restapi.api_url();
  const auto answer = context.call({.api_url = url, .endpoint = "matriarch/history/members", .timeout = kProbe});
  const auto members = object_if_ok(answer);
  // Patroni and earlier versions answer any path with their status.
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

model::Cluster members_noted_here(Context& context) {
  const HistorySources sources{.directory = own_history_directory(context)};
  return cluster_with(settings::members_in(sources.read(settings::kConfigHistoryFile)));
}

std::vector<model::RecordedEvent> HistorySources::read(const char* file) const {
  if (directory.empty()) return {};
  const auto text = system::read_file(directory + file, 64U << 20);
  if (!text && text.error().code != ENOENT) throw Failure{text.error().message()};
  return model::read_event_lines(text.value_or(""));
}

HistorySources find_history(Context& context, const std::string& cluster_name) {
  HistorySources sources;
  const bool is_ours = cluster_name == context.settings().scope;
  if (is_ours) sources.directory = own_history_directory(context);
  const auto view = context.try_read(cluster_name);
  if (view) {
    context.check_known(cluster_name, **view);
    sources.cluster = **view;
    return sources;
  }
  sources.store_error =
      fmt::format("cannot read cluster \"{}\" from {} ({})", cluster_name, context.store_kind(), view.error().what);
  const auto members = is_ours ? remembered_members(context, sources) : boost::json::object();
  sources.cluster = cluster_with(members);
  if (members.empty() && sources.directory.empty()) throw Failure{sources.store_error};
  return sources;
}

}  // namespace matriarch::ctl
