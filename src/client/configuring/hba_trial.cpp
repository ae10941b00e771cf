#include "client/configuring/hba_trial.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "client/client.hpp"
#include "client/configuring/config_write.hpp"
#include "client/configuring/hba_warning.hpp"
#include "model/json_fields.hpp"
#include "model/json_merge.hpp"
#include "model/masks.hpp"

namespace matriarch::client {
namespace {

namespace json = boost::json;

// Why this member's server rejects lines of its file. Null if the server is not running, or its agent is an earlier
// version.
const json::array* refused_by(const ClusterHba& hba, const std::string& member) {
  const auto told = hba.members.find(member);
  return told != hba.members.end() ? model::value_at(told->second, "refused").if_array() : nullptr;
}

bool has_line_in_file(const ClusterHba& hba, const std::string& member) {
  const auto file = hba_file_of(hba, member);
  return file && std::ranges::any_of(file->found, [](const auto& line) { return !line.second.empty(); });
}

// A list for one role is in force on some members only.
bool will_get_line(const ClusterHba& hba, const std::string& member) {
  return std::ranges::any_of(hba_lists(hba), [&](const HbaList& list) {
    const auto has = [&](const std::string& line) {
      return std::ranges::contains(list.lines, line) || (list.found.contains(line) && !list.found.at(line).empty());
    };
    return list.used_by.contains(member) && std::ranges::any_of(hba.sought, has);
  });
}

model::HbaLines shared_lines_of(const json::object& document) {
  model::HbaLines lines;
  for (const auto& list : hba_lists({.shared = document}))
    lines.insert(lines.end(), list.lines.begin(), list.lines.end());
  return lines;
}

}  // namespace

HbaTrial::HbaTrial(Client& client, const model::Cluster& cluster, model::HbaLines added)
    : client_(client), cluster_(cluster), added_(std::move(added)), before_(added_.empty() ? ClusterHba() : ask()) {}

ClusterHba HbaTrial::ask() const {
  std::map<std::string, std::string> silent;
  return ask_about_hba(client_, cluster_, silent, added_);
}

std::string HbaTrial::refusals(const std::string& cluster_name) const {
  constexpr model::Milliseconds kPatience{5'000}, kBetweenLooks{200};
  std::set<std::string> judges;
  for (const auto& [member, told] : before_.members) {
    if (refused_by(before_, member) != nullptr) judges.insert(member);
  }
  for (const auto& [name, member] : cluster_.members) {
    if (!added_.empty() && !judges.contains(name.text))
      client_.warn("could not check whether PostgreSQL on {} accepts the new pg_hba lines", name.text);
  }
  if (judges.empty()) return {};
  const auto shared = client_.read(cluster_name)->configuration();
  for (auto wait = client_.waiting(kPatience, kBetweenLooks); !judges.empty() && wait.again();) {
    ClusterHba now = ask();
    now.shared = shared;
    for (const std::string& member : judges) {
      const json::array *was = refused_by(before_, member), *is = refused_by(now, member);
      if (is == nullptr || is->size() <= was->size()) continue;
      const auto news = std::ranges::find_if(*is, [&](const auto& why) { return !std::ranges::contains(*was, why); });
      return fmt::format("PostgreSQL on {} rejects the new pg_hba.conf: {}", member,
                         model::comparison_text(news != is->end() ? *news : is->back()));
    }
    std::erase_if(judges, [&](const std::string& member) {
      return refused_by(now, member) != nullptr && (has_line_in_file(now, member) || !will_get_line(now, member));
    });
  }
  if (!judges.empty())
    client_.warn("the new lines have not reached pg_hba.conf on {} yet, and were not checked there: run `status` later",
                 fmt::join(judges, ", "));
  return {};
}

void take_configuration_back(Client& client, const std::string& cluster_name, const model::Cluster& before,
                             const json::object& written) {
  const auto now = client.read(cluster_name);
  if (!before.config || !now->config || now->config->document == before.config->document) return;
  if (now->config->document != written && now->config->document != model::with_masks(written))
    throw Failure{
        "PostgreSQL rejects the new pg_hba.conf, and the change cannot be rolled back because the configuration has "
        "changed again: remove the line manually before any restart"};
  const std::string why = failure_of([&] { write_configuration(client, cluster_name, *now, before.config->document); });
  if (!why.empty())
    throw Failure{
        "PostgreSQL rejects the new pg_hba.conf, and the rollback failed: remove the line manually before any "
        "restart\n" +
        why};
}

void write_tried_configuration(Client& client, const std::string& cluster_name, const model::Cluster& cluster,
                               const json::object& wanted) {
  model::HbaLines added = client.strict() && cluster.config ? shared_lines_of(wanted) : model::HbaLines();
  for (const auto& line : added.empty() ? model::HbaLines() : shared_lines_of(cluster.config->document))
    std::erase(added, line);
  const HbaTrial trial(client, cluster, added);
  write_configuration(client, cluster_name, cluster, wanted);
  const std::string refusals = trial.refusals(cluster_name);
  if (refusals.empty()) return;
  take_configuration_back(client, cluster_name, cluster, wanted);
  throw Failure{refusals + "\nThe whole change was rolled back"};
}

}  // namespace matriarch::client
