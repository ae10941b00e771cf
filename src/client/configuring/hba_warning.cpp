#include "client/configuring/hba_warning.hpp"

#include <fmt/format.h>

#include "checks/lost_members.hpp"
#include "client/configuring/hba_sessions.hpp"
#include "model/json_text.hpp"

namespace matriarch::client {
namespace {

std::map<std::string, model::HbaLines> shared_hba_lines(const boost::json::object& document) {
  std::map<std::string, model::HbaLines> lines;
  for (const auto& list : hba_lists({.shared = document})) lines[list.key] = list.lines;
  return lines;
}

}  // namespace

ClusterHba ask_about_hba(Client& client, const model::Cluster& cluster, std::map<std::string, std::string>& silent,
                         const model::HbaLines& sought) {
  boost::json::object asked{{"about", "hba"}};
  if (!sought.empty()) asked["lines"] = boost::json::value_from(sought);
  const std::string body = model::write_json(asked);
  std::vector<Call> calls;
  calls.reserve(cluster.members.size());
  for (const auto& [name, member] : cluster.members)
    calls.push_back({.api_url = member.api_url,
                     .method = "POST",
                     .endpoint = "matriarch/logins",
                     .body = body,
                     .timeout = kForLogins});
  const auto answers = client.call_all(std::move(calls));
  ClusterHba hba{.shared = cluster.configuration(), .sought = sought};
  auto next = answers.begin();
  for (const auto& [name, member] : cluster.members) {
    const CallResult& answer = *next++;
    if (const auto told = object_if_ok(answer))
      hba.members[name.text] = *told;
    else
      silent[name.text] =
          answer && answer->status == 501 ? "it runs Patroni or an earlier version of Matriarch" : describe(answer);
  }
  for (const auto& name : checks::members_away(cluster)) silent[name] = "it is down";
  return hba;
}

ClusterHba gather_hba(Client& client, const model::Cluster& cluster, std::map<std::string, std::string>& silent,
                      const model::HbaLines& sought) {
  ClusterHba hba = ask_about_hba(client, cluster, silent, sought);
  for (const auto& [name, why] : silent)
    client.warn(
        "could not check whether {} has its own pg_hba, or whether its agent, replication and rewind users can connect "
        "({})",
        name, why);
  return hba;
}

boost::json::array tell_lock_outs(Client& client, const std::vector<LockOut>& found) {
  boost::json::array rows;
  for (const auto& one : found) {
    client.warn("{}", one.text);
    rows.push_back({{"certain", one.is_certain}, {"text", one.text}});
  }
  return rows;
}

boost::json::array warn_of_lock_out(Client& client, const model::Cluster& cluster, const boost::json::object& wanted) {
  if (shared_hba_lines(wanted) == shared_hba_lines(cluster.configuration())) return {};
  std::map<std::string, std::string> silent;
  const ClusterHba before = gather_hba(client, cluster, silent), after{.shared = wanted, .members = before.members};
  for (const auto& list : hba_lists(after)) {
    if (!list.owner.empty())
      client.warn("{} overrides the lines in the dynamic configuration; `{} hba` changes both", list.place(),
                  client.invocation());
  }
  return tell_lock_outs(client, all_lock_outs(client, cluster, before, after));
}

}  // namespace matriarch::client
