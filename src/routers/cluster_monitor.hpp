// Who the members are and what they do now, as their REST APIs tell: for files that are to stay true.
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
  // `forget_after`: a member that the cluster no longer has stays that long. Health checks keep clients away from it,
  // and a host that is started anew is no reason to change a file. `router`: the members are told that it is followed.
  // `authority`: the file with that of their certificates, if they are of another cluster than the world's.
  ClusterMonitor(Client& client, RoutedCluster known, model::Milliseconds forget_after, std::string router = {},
                 std::string authority = {});

  const RoutedCluster& cluster() const { return known_; }
  model::Milliseconds forget_after() const { return forget_after_; }
  const std::string& authority() const { return authority_; }
  // As of the last refresh.
  const model::ImportRoute& import_route() const { return import_route_; }
  // The dynamic configuration now. Nothing: no primary answers.
  std::optional<boost::json::object> configuration_of_primary();
  // Asks for the members, every two seconds at most. The last known ones stay if nobody answers.
  // `users`: they are told the router's state (rest/router_agents.hpp).
  void refresh(const std::string& users = {});
  // Who takes writes; with a limit of the lag, also who is fit to be read from. Nothing: nobody says that it is the
  // primary, or more than one does.
  std::optional<PgbouncerTargets> targets(const std::optional<std::string>& lag);
  // The last primary, if its cluster has become a standby cluster. PgBouncer still leads there, and must tell so.
  std::optional<PgbouncerTargets> demoted_primary() const;
  // The last that targets() has found, and whether it still says so.
  const std::optional<model::HostPort>& primary() const { return primary_; }
  bool has_primary() const { return primary_ && !missed_since_; }
  // Its pg_hba, for a proxy. It is asked after each change there. Nothing: no primary has told it yet.
  const std::optional<model::HbaLines>& proxy_hba();
  // The primary has just ceased to say that it is.
  bool successor_is_due() const;
  // The servers, other than the primary, whose hosts gave no answer the last two times.
  std::vector<model::HostPort> silent_servers() const;

 private:
  // A host that is gone answers nothing, and the others' answers wait for it.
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
  std::map<std::string, int> misses_;  // in a row, by member
  Moment next_refresh_;
  std::optional<model::HostPort> primary_;
  std::optional<model::HbaLines> proxy_hba_;
  std::string access_stamp_, stamp_of_proxy_hba_;
  std::string state_of_primary_, mark_of_defaults_;  // the parts of PgbouncerTargets::epoch
  Moment next_hba_;
  std::optional<Moment> missed_since_;  // the primary
};

}  // namespace matriarch::routers
