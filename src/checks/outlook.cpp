#include "checks/outlook.hpp"

#include <algorithm>

#include "rules/house.hpp"
#include "settings/dynamic.hpp"
#include "succession/fence.hpp"
#include "succession/proof.hpp"
#include "succession/sites.hpp"
#include "succession/waivers.hpp"

namespace matriarch::checks {
namespace {

using namespace std::chrono_literals;
using model::MemberName;

// Decisions until it is settled who takes the lock; each may first ask for something, which is known here already.
constexpr int kMostLooks = 10;

// As the store would show it once the leases of those who are gone have run out.
model::Cluster remaining(const Facts& facts, const std::set<std::string>& down) {
  model::Cluster cluster = facts.cluster;
  for (const auto& name : down) cluster.members.erase(MemberName(name));
  if (cluster.leader && down.contains(cluster.leader->name.text)) cluster.leader.reset();
  return cluster;
}

model::PeerStatus answer_of(const MemberFacts& member, model::Instant at) {
  model::PeerStatus answer = model::peer_status_of(member.live);
  answer.tags = member.stored.tags;
  answer.asked_at = at;
  return answer;
}

model::PostgresNode server_of(const MemberFacts& member, model::Instant now) {
  const auto& live = member.live;
  const model::Lsn position = std::max(live.received, live.replayed);
  const model::Timeline timeline{live.timeline.value_or(0)};
  model::PostgresNode node;
  node.data_directory = model::DataDirectory::kPresent;
  node.system_id = model::SystemId{live.system_id};
  node.is_running = live.has_positions;
  node.state = live.has_positions ? model::PostgresState::kRunning : model::PostgresState::kStopped;
  node.role = model::PostgresRole::kReplica;
  node.lsn = node.received = node.replayed = position;
  node.replica_timeline = node.received_timeline = timeline;
  node.server_version = static_cast<int>(live.server_version);
  node.may_have_unread_wal = live.may_have_unread_wal;
  node.has_recovery_signal = true;
  node.may_have_own_wal = live.may_have_own_wal;
  node.troubles = live.troubles;
  node.observed_at = node.state_since = now;
  return node;
}

// What this member's agent would see.
model::Observation observation(const Facts& facts, const MemberFacts& member, const std::set<std::string>& down, const model::DynamicSettings& dynamic) {
  const model::Instant now{std::chrono::hours(24)};
  auto settings = std::make_shared<model::Settings>();
  settings->scope = facts.cluster_name;
  settings->name = member.stored.name;
  settings->dynamic = dynamic;
  settings->tags = member.stored.tags;
  settings->site = member.stored.site();
  if (member.live.watchdog_failed) settings->watchdog.mode = model::WatchdogMode::kRequired;
  model::Observation seen{.now = now, .wall_now = facts.at, .settings = settings, .peers_asked_at = now, .peers_complete = true};
  seen.store = {.cluster = std::make_shared<const model::Cluster>(remaining(facts, down)), .reachable = true, .fresh = true};
  seen.postgres = server_of(member, now);
  seen.cut_for = facts.cluster.sync.revision;  // where a cut is needed, it is made
  seen.watchdog_healthy = !member.live.watchdog_failed;
  for (const auto& other : facts.members) {
    if (other.name == member.name) continue;
    seen.peers[other.stored.name] = down.contains(other.name) ? model::PeerStatus{.asked_at = now} : answer_of(other, now);
    seen.peers[other.stored.name].cut_for = seen.cut_for;
  }
  return seen;
}

bool asks_for_the_lock(const model::Decision& decision) {
  return std::any_of(decision.actions.begin(), decision.actions.end(), [](const model::Action& action) { return std::holds_alternative<model::AcquireLease>(action); });
}

}  // namespace

Expectation expect(const Facts& facts, const MemberFacts& member, const std::set<std::string>& down, const model::DynamicSettings& dynamic) {
  if (!member.live.there) return {.name = member.name, .rule = "-", .says = "is unreachable: " + member.live.error};
  model::Observation seen = observation(facts, member, down, dynamic);
  model::Memory memory{.evidence = {.last_locked_view = std::make_shared<const model::Cluster>(facts.cluster), .kept_up_to = seen.postgres.lsn,
                                    .goal = model::LeadersPosition{.is_reached = member.live.is_complete != false}},
                       .comparison = {.state = member.live.has_strayed ? model::RewindState::kNeeded : model::RewindState::kNotNeeded},
                       .starts = {.role_event_seen = true},
                       .standby = {.last_lsn = seen.postgres.lsn, .last_timeline = seen.postgres.replica_timeline}};
  model::Decision decision;
  bool awaits_absent = false;
  for (int look = 0; look < kMostLooks; ++look) {
    decision = rules::decide(memory, seen);
    memory = decision.memory;
    if (asks_for_the_lock(decision)) return {.name = member.name, .leads = true, .rule = std::string(decision.rule), .says = decision.says, .awaits_absent = awaits_absent};
    // What it asked for is here a moment later.
    const bool waits = decision.rule == "await-every-member";
    awaits_absent |= waits;
    seen.now += waits ? succession::kEveryMember.after() : 100ms;
    seen.postgres.observed_at = seen.peers_asked_at = seen.now;
    for (auto& [name, answer] : seen.peers) answer.asked_at = seen.now;
  }
  return {.name = member.name, .rule = std::string(decision.rule), .says = decision.says, .why = decision.notes.empty() ? decision.says : decision.notes.back()};
}

bool store_keeps_majority(const Facts& facts, const std::set<std::string>& down) {
  if (!facts.store_members || !facts.store_members->answered || facts.store_members->voters == 0) return true;
  const auto& store = *facts.store_members;
  const auto is_silent = [&](const std::string& name) {
    return std::any_of(store.silent_voters.begin(), store.silent_voters.end(), [&](const std::string& silent) { return silent.starts_with(name + " "); });
  };
  const auto also_silent = static_cast<std::size_t>(std::count_if(down.begin(), down.end(), [&](const std::string& name) { return (store.all.empty() || store.find(name) != nullptr) && !is_silent(name) && std::ranges::find(store.without_vote, name) == store.without_vote.end(); }));
  return (store.voters - std::min(store.voters, store.silent_voters.size() + also_silent)) * 2 > store.voters;
}

std::map<std::string, std::set<std::string>> sites_of(const Facts& facts) {
  std::map<std::string, std::set<std::string>> sites;
  for (const auto& member : facts.members) sites[member.stored.site()].insert(member.name);
  if (!facts.store_members) return sites;
  for (const auto& member : facts.store_members->all) {
    if (member.is_witness) sites[member.site].insert(member.name);
  }
  return sites;
}

bool somebody_can_confirm(const Facts& facts, const MemberFacts& primary, const std::set<std::string>& down) {
  const auto policy = dynamic_of(facts).synchronous_cross_site;
  return std::ranges::any_of(facts.members, [&](const MemberFacts& member) {
    return member.name != primary.name && !down.contains(member.name) && member.live.streams() && !member.stored.tags.nosync() &&
           succession::site_fit(policy, primary.stored.site(), member.stored.site()) != succession::SiteFit::kBarred;
  });
}

Outlook without_members(const Facts& facts, const std::set<std::string>& down) {
  const model::DynamicSettings dynamic = dynamic_of(facts);
  Outlook outlook{.store_has_majority = store_keeps_majority(facts, down), .ttl = dynamic.timing.ttl, .is_synchronous = dynamic.synchronous() && facts.cluster.sync.active()};
  const auto* leader = facts.leader();
  if (leader && down.contains(leader->name)) outlook.lost_leader = leader->name;
  const bool still_led = leader && outlook.lost_leader.empty();
  for (const auto& member : facts.members) {
    if (down.contains(member.name)) continue;
    if (!outlook.store_has_majority) {
      outlook.members.push_back({.name = member.name, .rule = "-", .says = "cannot be the primary while the store has no quorum"});
      continue;
    }
    if (still_led && member.name == leader->name) outlook.members.push_back({.name = member.name, .leads = true, .rule = "serve", .says = "remains the leader"});
    else if (still_led) outlook.members.push_back({.name = member.name, .rule = "follow", .says = "keeps replicating from " + leader->name});
    else outlook.members.push_back(expect(facts, member, down, dynamic));
  }
  const auto successor = std::find_if(outlook.members.begin(), outlook.members.end(), [](const Expectation& member) { return member.leads; });
  const auto left = std::ranges::count_if(facts.cluster.sync.voters, [&](const MemberName& name) { return !down.contains(name.text); });
  outlook.may_lack_commits = !outlook.lost_leader.empty() && !(outlook.is_synchronous && succession::could_elect(left, facts.cluster.sync));
  outlook.commits_wait = outlook.is_synchronous && dynamic.synchronous_mode_strict && successor != outlook.members.end() && !somebody_can_confirm(facts, *facts.find(successor->name), down);
  if (outlook.lost_leader.empty() || successor == outlook.members.end()) return outlook;
  outlook.is_taken_over = succession::is_offered(facts.cluster) && !successor->awaits_absent && succession::changes_too_many(facts.cluster, dynamic, facts.at) == 0;
  // An asynchronous standby sends probes only for that.
  outlook.runs_fence_command = !dynamic.synchronous() &&
                               succession::changes_too_many(facts.cluster, dynamic, facts.at) == 0 &&
                               facts.find(successor->name)->live.probes_arrive.has_value();
  if (const MemberFacts& next = *facts.find(successor->name); !next.live.has_strayed) outlook.loss_bytes = facts.bytes_behind(next);
  return outlook;
}

}  // namespace matriarch::checks
