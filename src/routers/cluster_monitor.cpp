#include "routers/cluster_monitor.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/algorithm/string/case_conv.hpp>
#include <set>

#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "model/rehearsal.hpp"
#include "node_files/passwords.hpp"

namespace matriarch::routers {
namespace {

using namespace std::chrono_literals;

constexpr auto kBetweenRefreshes = 2s;
// While a new primary is expected, the old one that just failed to respond gets only this long.
constexpr std::chrono::milliseconds kLimitOfSilentPrimary{20};
constexpr auto kSuccessorIsDue = 2s;  // in addition to takeover_after
constexpr int kMissesOfSilence = 2;

bool says_yes(const CallResult& answer) {
  return answer && answer->status == 200;
}

constexpr std::string_view kStandbyLeader = "standby_leader";

// A hash of the parameters in the dynamic configuration that a server reports to new clients. Empty if none is set.
std::string mark_of_reported_parameters(const boost::json::object& dynamic) {
  static const std::set<std::string> kReported{
      "client_encoding",  "datestyle",   "default_transaction_read_only", "intervalstyle",
      "scram_iterations", "search_path", "standard_conforming_strings",   "timezone"};
  std::string values;
  for (const auto& [name, value] : model::object_at(model::object_at(dynamic, "postgresql"), "parameters")) {
    if (kReported.contains(boost::to_lower_copy(std::string(name))))
      values += fmt::format("{}={} ", std::string(name), model::write_json(value));
  }
  return values.empty() ? "" : node_files::mark_of(values);
}

}  // namespace

ClusterMonitor::ClusterMonitor(Client& client, RoutedCluster known, model::Milliseconds forget_after,
                               std::string router, std::string authority)
    : client_(client),
      known_(std::move(known)),
      forget_after_(forget_after),
      router_(std::move(router)),
      authority_(std::move(authority)) {
  const auto now = std::chrono::steady_clock::now();
  for (const auto& member : known_.members) last_seen_[member.name] = now;
}

bool ClusterMonitor::successor_is_due() const {
  return missed_since_ &&
         std::chrono::steady_clock::now() < *missed_since_ + known_.takeover_after.value_or(0s) + kSuccessorIsDue;
}

std::vector<CallResult> ClusterMonitor::ask_everybody(const std::string& endpoint) {
  std::vector<Call> calls;
  calls.reserve(known_.members.size());
  for (const auto& member : known_.members) {
    const bool is_given_up = member.postgres == primary_ && successor_is_due();
    calls.push_back({.api_url = member.api_url(),
                     .endpoint = endpoint,
                     .timeout = is_given_up ? kLimitOfSilentPrimary : kAnswerLimit,
                     .authority = authority_});
  }
  auto answers = client_.call_all(std::move(calls));
  auto before = std::exchange(misses_, {});
  for (std::size_t i = 0; i < answers.size(); ++i) {
    const auto failure = answers[i] ? net::NetFailure::kClosed : answers[i].error().failure;
    if (failure == net::NetFailure::kTimedOut || failure == net::NetFailure::kUnreachable)
      misses_[known_.members[i].name] = std::min(before[known_.members[i].name] + 1, kMissesOfSilence);
  }
  return answers;
}

std::vector<model::HostPort> ClusterMonitor::silent_servers() const {
  std::vector<model::HostPort> servers;
  for (const auto& member : known_.members) {
    const bool is_silent = misses_.contains(member.name) && misses_.at(member.name) == kMissesOfSilence;
    if (primary_ && member.postgres != primary_ && is_silent) servers.push_back(member.postgres);
  }
  return servers;
}

CallResult ClusterMonitor::ask(const RoutedMember& member, const std::string& endpoint, model::Milliseconds limit) {
  return client_.call({.api_url = member.api_url(), .endpoint = endpoint, .timeout = limit, .authority = authority_});
}

// The status document makes the primary query its server, so it is not requested while the stamps agree.
const std::optional<model::HbaLines>& ClusterMonitor::proxy_hba() {
  const auto now = std::chrono::steady_clock::now();
  const auto member = std::ranges::find(known_.members, primary_, &RoutedMember::postgres);
  if (!has_primary() || member == known_.members.end() || now < next_hba_ ||
      (proxy_hba_ && stamp_of_proxy_hba_ == access_stamp_))
    return proxy_hba_;
  next_hba_ = now + 1s;
  const auto status = object_if_ok(ask(*member, "matriarch/status", 2s)).value_or(boost::json::object());
  if (const auto told = model::decode<model::Inventory>(model::object_at(status, "inventory")).proxy_hba) {
    proxy_hba_ = told->lines;
    stamp_of_proxy_hba_ = told->access_stamp;
  }
  return proxy_hba_;
}

std::optional<boost::json::object> ClusterMonitor::configuration_of_primary() {
  if (!targets(std::nullopt)) return std::nullopt;
  return object_if_ok(ask(*std::ranges::find(known_.members, primary_, &RoutedMember::postgres), "config"));
}

bool ClusterMonitor::primary_stays() {
  const auto member = std::ranges::find(known_.members, primary_, &RoutedMember::postgres);
  if (member == known_.members.end() || missed_since_) return false;
  const CallResult answer = ask(*member, "primary");
  note_state_of_primary(answer);
  if (says_yes(answer)) return true;
  missed_since_ = std::chrono::steady_clock::now();
  return false;
}

// Each promotion starts a new timeline, so even a very short period as a standby is noticed.
void ClusterMonitor::note_state_of_primary(const CallResult& answer) {
  const boost::json::object node = model::read_json_object(answer ? answer->body : "");
  const auto timeline = model::field_at<std::int64_t>(node, "timeline");
  const auto version = model::field_at<std::int64_t>(node, "server_version");
  if (says_yes(answer) && timeline > 0 && version > 0)
    state_of_primary_ = fmt::format("timeline {}, version {}", timeline, version);
  if (model::text_at(node, "role") == kStandbyLeader) state_of_primary_ = kStandbyLeader;
}

std::string ClusterMonitor::epoch() const {
  return state_of_primary_ + (mark_of_defaults_.empty() ? "" : ", settings " + mark_of_defaults_);
}

std::optional<PgbouncerTargets> ClusterMonitor::demoted_primary() const {
  if (!primary_ || state_of_primary_ != kStandbyLeader) return std::nullopt;
  return PgbouncerTargets{*primary_, {}, epoch()};
}

void ClusterMonitor::refresh(const std::string& users) {
  const auto now = std::chrono::steady_clock::now();
  if (now < next_refresh_ || successor_is_due()) return;
  next_refresh_ = now + kBetweenRefreshes;
  // Only a request that names a router gets the stamp. The members ignore a name that is not listed.
  const std::string name = router_.empty() ? "unlisted" : router_;
  const auto answers = ask_everybody("cluster?router=" + name + (users.empty() ? "" : "&users=" + users));
  for (std::size_t i = 0; i < answers.size(); ++i) {
    if (!says_yes(answers[i])) continue;
    auto found = read_members(answers[i]->body, "GET /cluster");
    if (!found || found->scope != known_.scope || found->members.empty()) continue;
    const std::string stamp = model::text_at(model::read_json_object(answers[i]->body), "access_stamp");
    const auto dynamic = object_if_ok(ask(known_.members[i], "config"));
    if (dynamic) import_route_ = model::import_route_in(*dynamic);
    // The parameters count only when the primary has reloaded, which changes the stamp.
    if (dynamic && std::exchange(access_stamp_, stamp) != stamp)
      mark_of_defaults_ = mark_of_reported_parameters(*dynamic);
    found->takeover_after = dynamic ? takeover_after_in(*dynamic) : known_.takeover_after;
    return update_members(*found);
  }
}

void ClusterMonitor::update_members(const RoutedCluster& found) {
  const auto now = std::chrono::steady_clock::now();
  RoutedCluster next = found;
  for (const auto& member : found.members) last_seen_[member.name] = now;
  for (const auto& member : known_.members) {
    const bool is_there =
        std::ranges::any_of(found.members, [&](const RoutedMember& other) { return other.name == member.name; });
    if (!is_there && now - last_seen_[member.name] < forget_after_) next.members.push_back(member);
  }
  std::sort(next.members.begin(), next.members.end(),
            [](const RoutedMember& a, const RoutedMember& b) { return a.name < b.name; });
  known_ = std::move(next);
}

std::optional<PgbouncerTargets> ClusterMonitor::targets(const std::optional<std::string>& lag) {
  if (primary_stays() && !lag) return PgbouncerTargets{primary_.value_or(model::HostPort()), {}, epoch()};
  const auto writing = ask_everybody("primary");
  const auto writers = std::ranges::count_if(writing, says_yes);
  for (std::size_t i = 0; i < writing.size(); ++i) {
    if (writers == 1 ? says_yes(writing[i]) : known_.members[i].postgres == primary_) note_state_of_primary(writing[i]);
  }
  if (writers != 1) return std::nullopt;
  const auto reading = lag ? ask_everybody("replica?lag=" + *lag) : std::vector<CallResult>();
  PgbouncerTargets found{.epoch = epoch()};
  for (std::size_t i = 0; i < known_.members.size(); ++i) {
    if (says_yes(writing[i])) found.primary = known_.members[i].postgres;
    if (lag && says_yes(reading[i])) found.standbys.push_back(known_.members[i].postgres);
  }
  missed_since_.reset();
  primary_ = found.primary;
  return found;
}

}  // namespace matriarch::routers
