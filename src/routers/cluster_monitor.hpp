// The members and their current roles, as their REST APIs report them, for files that must stay up to date.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "model/import_route.hpp"
#include "routers/files.hpp"
#include "routers/vocabulary.hpp"

namespace matriarch::routers {

class ClusterMonitor {
 public:
  // `forget_after`: how long a member that has left the cluster is kept. Health checks keep clients away from it, and a
  // reboot is no reason to change a file. `router`: the members are told that this router's agent is running.
  // `authority`: the CA certificate file for the members, if they belong to a different cluster from the client's.
  ClusterMonitor(Client& client, RoutedCluster known, model::Milliseconds forget_after, std::string router = {},
                 std::string authority = {});

  const RoutedCluster& cluster() const { return known_; }
  model::Milliseconds forget_after() const { return forget_after_; }
  const std::string& authority() const { return authority_; }
  // As of the last refresh.
  const model::ImportRoute& import_route() const { return import_route_; }
  // The current dynamic configuration, or nullopt if no primary responds.
  std::optional<boost::json::object> configuration_of_primary();
  // Fetches the members, at most every two seconds. The last known members are kept if nobody responds. `users`: the
  // router's state, which is reported to the members (rest/router_agents.hpp).
  void refresh(const std::string& users = {});
  // The primary and, given a limit for the lag, the standbys that can serve reads. Returns nullopt if no member, or
  // more than one, claims to be the primary.
  std::optional<PgbouncerTargets> targets(const std::optional<std::string>& lag);
  // The last primary, if its cluster has become a standby cluster. PgBouncer still points to it, and must report to
  // clients that it is a standby.
  std::optional<PgbouncerTargets> demoted_primary() const;
  // The last primary that targets() found, and whether that member still claims to be the primary.
  const std::optional<model::HostPort>& primary() const { return primary_; }
  bool has_primary() const { return primary_ && !missed_since_; }
  // The primary's pg_hba, for a proxy. It is fetched again after each change. nullopt until a primary has reported it.
  const std::optional<model::HbaLines>& proxy_hba();
  // The primary has just stopped claiming to be the primary.
  bool successor_is_due() const;
  // The servers, other than the primary, whose hosts were unreachable in the last two polls.
  std::vector<model::HostPort> silent_servers() const;

 private:
  // A failed host never responds, and delays the processing of the others' answers by this long.
  static constexpr model::Milliseconds kAnswerLimit{400};

  // Each member's answers, in the order of the members.
  std::vector<CallResult> ask_everybody(const std::string& endpoint);
  CallResult ask(const RoutedMember& member, const std::string& endpoint, model::Milliseconds limit = kAnswerLimit);
  bool primary_stays();
  void note_state_of_primary(const CallResult& answer);
  std::string epoch() const;
  void update_members(const RoutedCluster& found);

  using Moment = std::chrono::steady_clock::time_point;
  Client& client_;
  RoutedCluster known_;
  model::Milliseconds forget_after_;
  std::string router_, authority_;
  model::ImportRoute import_route_;
  std::map<std::string, Moment> last_seen_;
  std::map<std::string, int> misses_;  // consecutive, by member
  Moment next_refresh_;
  std::optional<model::HostPort> primary_;
  std::optional<model::HbaLines> proxy_hba_;
  std::string access_stamp_, stamp_of_proxy_hba_;
  std::string state_of_primary_, mark_of_defaults_;  // the parts of PgbouncerTargets::epoch
  Moment next_hba_;
  std::optional<Moment> missed_since_;  // since when the primary has been missing
};

}  // namespace matriarch::routers
