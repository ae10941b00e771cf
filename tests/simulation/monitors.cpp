#include "simulation/monitors.hpp"

#include <algorithm>
#include <fmt/format.h>

namespace matriarch::simulation {
namespace {

constexpr int kMostLooksAtOnce = 200;
// The busiest rule that asks on purpose, catch-up, does so 40 times a second.
constexpr int kMostPolls = 300;
constexpr Milliseconds kMostPollsWithin{5'000};

long long milliseconds(Instant::duration time) { return std::chrono::duration_cast<Milliseconds>(time).count(); }

const model::TaskRequest* promotion_in(const model::Decision& decision) {
  for (const auto& action : decision.actions) {
    const auto* start = std::get_if<model::StartTask>(&action);
    if (start && start->request.kind == model::TaskKind::kPromote) return &start->request;
  }
  return nullptr;
}

}  // namespace

// ---- decisions -----------------------------------------------------------------------------------------------------

void Monitors::decided(NodeId node, const model::Observation& seen, const model::Decision& decision) {
  watch_for_spinning(node, seen, decision);
  watch_for_flooding(node, seen, decision);
  check_repairs(node, seen, decision);
  for (const auto& rule : decision.path) ++scene_.report.rules[rule];
  for (const auto& duty : decision.duties) ++scene_.report.rules[duty];
  const auto asks_for_lock = [](const model::Action& action) { return std::holds_alternative<model::AcquireLease>(action); };
  if (std::any_of(decision.actions.begin(), decision.actions.end(), asks_for_lock)) raced_without_record_[node] = !seen.cluster().sync.active();
  if (!promotion_in(decision) || seen.postgres.role == model::PostgresRole::kPromoted) return;  // a signal that is given again has its grounds
  const auto& request = seen.cluster().failover;
  model::SyncKey record = seen.cluster().sync;
  record.revision = {};  // each try writes it again
  // The choice stands while the record does and no try has come to anything.
  const bool was_asked_for = (request && request->candidate == seen.me() && !request->is_switchover()) || grounds_[node].chosen_with == record;
  promotes(node, {.may_lose = !seen.dynamic().synchronous() || raced_without_record_[node] || was_asked_for,
                  .checks_timeline = seen.dynamic().check_timeline && !was_asked_for,
                  .is_barred = seen.settings->tags.nofailover() && !(request && request->candidate == seen.me()),
                  .chosen_with = was_asked_for ? std::optional(record) : std::nullopt});
}

// An agent that looks again and again while no time passes would burn a core for ever.
void Monitors::watch_for_spinning(NodeId node, const model::Observation& seen, const model::Decision& decision) {
  auto& [since, looks] = looks_[node];
  if (since != scene_.world.now()) looks = 0;
  since = scene_.world.now();
  if (++looks <= kMostLooksAtOnce) return;
  if (looks > kMostLooksAtOnce + 3) return;
  scene_.violation(fmt::format("n{} spins: look {} at one moment, rule {}, after '{}'", node + 1, looks, decision.rule, seen.last_event));
}

// The same circle through the network, where time passes: each answer is met with the next question.
void Monitors::watch_for_flooding(NodeId node, const model::Observation& seen, const model::Decision& decision) {
  Polls& polls = polls_[node];
  if (seen.peers_asked_at == Instant{} || seen.peers_asked_at == polls.last) return;
  if (scene_.world.now() >= polls.since + kMostPollsWithin) polls = {.since = scene_.world.now()};
  polls.last = seen.peers_asked_at;
  if (++polls.count != kMostPolls) return;
  scene_.violation(fmt::format("n{} floods the others: {} polls in {} ms, rule {}", node + 1, polls.count, milliseconds(scene_.world.now() - polls.since), decision.rule));
}

// Data that is part of the leader's history is neither rewound nor replaced, and a former primary's that is not does not run beside it.
void Monitors::check_repairs(NodeId id, const model::Observation& seen, const model::Decision& decision) {
  for (const auto& action : decision.actions) {
    const auto* start = std::get_if<model::StartTask>(&action);
    if (!start || !start->request.upstream || start->request.upstream->name.empty()) continue;
    const auto& task = start->request;
    const SimNode* source = scene_.find(task.upstream->name.text);
    if (!source || source->id() == id || !scene_.network.both_ways(id, source->id())) continue;
    const auto& leader = scene_.instance_of(*source);
    const auto& own = *scene_.instances[static_cast<std::size_t>(id)];
    if (!leader.may_write() || !own.disk().initialized || own.disk().rewinding) continue;
    const bool is_sound = scene_.wal.includes(leader.disk().position, own.disk().position);
    const bool repairs = task.kind == model::TaskKind::kRewind || task.name == "reinitializing due to diverged timelines";
    if (repairs && is_sound) scene_.violation(fmt::format("n{} is about to repair sound data: {}", id + 1, task.name));
    // After a while without an answer it may.
    const bool ended_just_now = scene_.world.now() < own.ended_at() + Milliseconds(5'000);
    const bool was_primary = !own.is_running() && !own.disk().is_standby && ended_just_now;
    if (task.kind == model::TaskKind::kFollow && was_primary && !is_sound && !seen.dynamic().pause) scene_.violation(fmt::format("n{}, a former primary that diverged, is about to start", id + 1));
  }
}

// ---- the leader key ------------------------------------------------------------------------------------------------

void Monitors::store_changed() {
  if (scene_.raft.has_lost_commits()) scene_.violation("S30 the store has forgotten what it had acknowledged");
  const auto key = scene_.raft.machine().find("leader");
  const std::string leader = key ? key->value : std::string();
  if (leader != leader_in_store_) check_leader_key(leader);
  const auto listed = scene_.raft.machine().find("failsafe");
  const std::string text = listed ? listed->value : "none";
  if (text != failsafe_in_store_) scene_.say(-1, "failsafe key: " + text);
  failsafe_in_store_ = text;
  const auto cluster = scene_.raft.cluster();
  if (cluster->sync.leader != sync_leader_) note_word_of_an_operator(*cluster);
  const bool names_a_successor = cluster->sync.active() && cluster->sync.leader != sync_leader_;
  if (was_sealed_ && names_a_successor && cluster->sync.leader.text != leader) scene_.stage.deposed.insert(sync_leader_.text);
  check_fences(cluster->sync);
  sync_leader_ = cluster->sync.leader;
  was_sealed_ = cluster->sync.is_sealed();
  note_forgotten_timelines(cluster->newest_timeline());
  check_voters();
}

// S32: a primary that was replaced is fenced for as long as it runs on its lease.
void Monitors::check_fences(const model::SyncKey& record) {
  if (scene_.stage.promises_are_in_doubt || scene_.stage.store_is_in_doubt()) return;
  for (const std::string& name : scene_.stage.deposed) {
    const SimNode* node = scene_.find(name);
    if (!node || !node->counts_on_lease_until() || !scene_.instance_of(*node).may_write() || record.fenced.contains(model::MemberName(name))) continue;
    scene_.violation(fmt::format("S32 {} was replaced and still runs as a primary, but /sync does not fence it", name));
  }
}

// Whoever was asked for by name stands in the record before it is promoted, whatever it lacks; and stays there if it is not.
void Monitors::note_word_of_an_operator(const model::Cluster& cluster) {
  const SimNode* asked = cluster.failover && !cluster.failover->is_switchover() ? scene_.find(cluster.failover->candidate.text) : nullptr;
  if (asked && cluster.sync.leader.text == asked->name()) scene_.wal.pardon(scene_.instance_of(*asked).disk().position);
}

void Monitors::check_leader_key(const std::string& leader) {
  const auto& request = scene_.raft.cluster()->failover;
  const bool is_named = request && request->candidate.text == leader;
  // Its lease stands for nothing any more. What it may still do is judged by the commits alone (S32).
  const auto is_deposed = [&](const std::string& name) { return scene_.stage.deposed.contains(name); };
  scene_.stage.deposed.erase(leader);
  // S1: it changes only through absent.
  if (!leader.empty() && !leader_in_store_.empty() && !is_deposed(leader_in_store_) && !scene_.stage.store_is_in_doubt()) {
    scene_.violation(fmt::format("S1 the leader key went from {} to {} without being absent", leader_in_store_, leader));
  }
  for (const auto& node : scene_.nodes) {
    const auto until = node->counts_on_lease_until();
    if (!until || node->name() == leader || is_deposed(node->name()) || scene_.stage.store_is_in_doubt()) continue;
    const auto left = milliseconds(*until - scene_.world.now());
    // S2: it goes only when its holder does not count on it any more, or has everybody's consent (S14).
    if (node->name() == leader_in_store_ && !node->goes_on_by_consent()) {
      scene_.violation(fmt::format("S2 the store took the leader key from {}, which counts on it for {} ms more", leader_in_store_, left));
    }
    // Who has stopped its server by then starts none on that lease. In a pause no primary is stopped, with consent or without: who asks for a
    // failover then answers for it, also when the key is given back and taken again.
    const auto& server = scene_.instance_of(*node);
    const bool is_answered_for = node->is_paused() && (is_named || said_to_be_stopped_.contains(server.disk().position.branch));
    if (!leader.empty() && !is_answered_for && server.is_primary()) scene_.violation(fmt::format("S14 {} took the leader key while {} goes on for {} ms more", leader, node->name(), left));
  }
  // S8: who gives it back, or lets it run out, has stopped writing before.
  const SimNode* holder = scene_.find(leader_in_store_);
  if (holder && !is_deposed(holder->name()) && !scene_.stage.store_is_in_doubt() && !holder->is_paused() && !holder->was_paused_just_now() && !holder->goes_on_by_consent() &&
      !holder->woke_lately() && scene_.instance_of(*holder).may_write()) {
    scene_.violation(fmt::format("S8 the leader key of {} is gone while its PostgreSQL can write", leader_in_store_));
  }
  if (!leader.empty()) ++scene_.report.failovers;
  // In pause an operator may have started any old primary, and whoever runs as one takes the lock: that history is his choice. Where commits
  // waited for standbys it is only if he names the node (S11').
  const SimNode* next = scene_.find(leader);
  if (next && scene_.configuration().pause && (!scene_.configuration().synchronous() || is_named) && scene_.instance_of(*next).may_write()) {
    scene_.wal.pardon(scene_.instance_of(*next).disk().position);
  }
  scene_.say(-1, fmt::format("leader key: '{}' -> '{}'", leader_in_store_, leader));
  leader_in_store_ = leader;
}

// ---- commits -------------------------------------------------------------------------------------------------------

void Monitors::after_step() {
  if (commits_seen_ < scene_.wal.commits().size()) check_commits();
  if (branches_seen_ < scene_.wal.branches()) check_promotions();
}

// Its last look found the record in the store as it should be.
bool Monitors::knows_its_standbys(const SimNode& leader) const {
  const auto last = leader.snapshot();
  if (!last) return true;  // not ours
  const auto& duties = last->decision.duties;
  const auto is_settled = [](std::string_view rule) { return rule == "sync-settled" || rule == "quorum-settled"; };
  return std::any_of(duties.begin(), duties.end(), is_settled) && last->seen.cluster().sync == scene_.raft.cluster()->sync;
}

void Monitors::check_commits() {
  const auto& commits = scene_.wal.commits();
  for (; commits_seen_ < commits.size(); ++commits_seen_) {
    const auto& commit = commits[commits_seen_];
    if (last_commit_ != Instant{}) {
      const auto silence = std::chrono::duration_cast<Milliseconds>(commit.acknowledged - last_commit_);
      if (silence > Milliseconds(1000)) scene_.say(commit.node, fmt::format("commits again, after {} ms", silence.count()));
      scene_.report.longest_outage = std::max(scene_.report.longest_outage, silence);
    }
    last_commit_ = commit.acknowledged;
    check_root(commit);
    check_wait(commit);
    const bool is_deposed = scene_.stage.deposed.contains(scene_.nodes[static_cast<std::size_t>(commit.node)]->name());
    if (is_deposed && commit.waited && !scene_.stage.promises_are_in_doubt && !scene_.wal.includes({scene_.wal.branches() - 1, ~0ull}, commit.position)) {
      scene_.violation(fmt::format("S32 n{} confirmed a commit that its successor lacks", commit.node + 1));
    }
    const bool is_sound = commit.waited && !scene_.stage.store_is_in_doubt() && knows_its_standbys(*scene_.nodes[static_cast<std::size_t>(commit.node)]);
    if (is_sound && std::exchange(scene_.stage.promises_are_in_doubt, false)) scene_.wal.pardon({commit.position.branch, ~0ull});
  }
  check_voters();
}

// There is one cluster: whoever creates another one gives way before it leads.
void Monitors::check_root(const Commit& commit) {
  if (commit.position.branch == last_branch_) return;
  last_branch_ = commit.position.branch;
  if (scene_.nodes[static_cast<std::size_t>(commit.node)]->is_creating_the_cluster()) return;
  const int root = scene_.wal.root_of(commit.position.branch);
  if (scene_.stage.cluster >= 0 && root != scene_.stage.cluster) scene_.violation(fmt::format("n{} leads another cluster than the first one", commit.node + 1));
  scene_.stage.cluster = root;
}

// S6: as long as /sync names standbys that may lead, commits wait for them. Patroni does not look whether the server has read their names.
void Monitors::check_wait(const Commit& commit) {
  if (scene_.stage.modes.patronis.contains(commit.node)) return;
  const auto& sync = scene_.raft.cluster()->sync;
  const bool must_wait = sync.leader.text == scene_.nodes[static_cast<std::size_t>(commit.node)]->name() && !sync.voters.empty();
  if (commit.waited || commit.is_replaced || !must_wait || !scene_.configuration().synchronous() || scene_.configuration().pause || scene_.stage.promises_are_in_doubt || scene_.stage.store_is_in_doubt()) return;
  scene_.violation(fmt::format("S6 n{} confirmed a commit that waited for nobody, while /sync names {} voters", commit.node + 1, sync.voters.size()));
}

// S5, S6: of those that /sync would let lead, no more lack a commit that was confirmed than the recorded quorum allows.
void Monitors::check_voters() {
  const auto& promise = scene_.wal.last_promise();
  const auto& sync = scene_.raft.cluster()->sync;
  if (!promise || !sync.active() || !scene_.configuration().synchronous() || scene_.stage.promises_are_in_doubt) return;
  const SimNode* leader = scene_.find(sync.leader.text);
  if (!leader || leader->id() != promise->node) return;
  std::string lacking;
  int count = 0;
  for (const auto& voter : sync.voters) {
    const SimNode* node = scene_.find(voter.text);
    if (!node) continue;
    const auto& disk = scene_.instance_of(*node).disk();
    if (scene_.stage.operations && scene_.wal.root_of(disk.position.branch) != scene_.wal.root_of(promise->position.branch)) continue;  // upgraded: O1
    if (!disk.initialized || scene_.instance_of(*node).has_gone_back() || scene_.wal.includes(disk.position, promise->position)) continue;
    lacking += " " + voter.text;
    ++count;
  }
  if (count <= sync.quorum) return;
  scene_.violation(fmt::format("{} {} of the voters in /sync lack a commit that {} confirmed, with quorum {}:{}", sync.quorum == 0 ? "S5" : "S6", count,
                               leader->name(), sync.quorum, lacking));
}

// ---- promotions ----------------------------------------------------------------------------------------------------

// A promise is kept across every promotion: the new primary has each commit that waited for a standby.
void Monitors::check_promotions() {
  for (; branches_seen_ < scene_.wal.branches(); ++branches_seen_) {
    const auto& branch = scene_.wal.branch(branches_seen_);
    if (branch.owner >= scene_.modes.nodes) {  // another site follows asynchronously: what it lacks is given up when it takes over
      if (branch.parent >= 0) scene_.wal.pardon({branches_seen_, ~0ull});
      continue;
    }
    if (branches_seen_ == scene_.stage.restored) continue;
    if (branch.parent < 0) continue;  // a new cluster: check_commits
    const SimNode& owner = *scene_.nodes[static_cast<std::size_t>(branch.owner)];
    const bool may_lead = leader_in_store_ == owner.name() || (leader_in_store_.empty() && owner.goes_on_by_consent());
    if (!may_lead && !owner.woke_lately() && !owner.was_paused_just_now() && !scene_.stage.store_is_in_doubt()) scene_.violation(fmt::format("S4 {} left recovery while the leader key is '{}'", owner.name(), leader_in_store_));
    const Ground ground = grounds_[branch.owner];
    check_end_of_pause(owner, ground.chosen_with.has_value());
    grounds_[branch.owner].chosen_with.reset();  // carried out: what it confirms from now on is a promise again
    if (ground.checks_timeline && !scene_.stage.promises_are_in_doubt) check_timeline(branch);
    if (!scene_.stage.promises_are_in_doubt) check_number(branches_seen_);
    if (ground.is_barred) scene_.violation(fmt::format("S10 {} was promoted though it is tagged nofailover", owner.name()));
    scene_.say(branch.owner, fmt::format("promoted: branch {} (timeline {}) at {}", branches_seen_, branch.timeline, branch.switched_at));
    const Position end{branches_seen_, ~0ull};
    const auto lost = scene_.wal.missing(end);
    if (lost.empty()) continue;
    if (ground.may_lose || scene_.stage.promises_are_in_doubt) {
      scene_.say(branch.owner, fmt::format("{} confirmed commits were given up", lost.size()));
      scene_.wal.pardon(end);
      continue;
    }
    scene_.violation(fmt::format("lost commit: n{} was promoted without {} commits that n{} had confirmed under synchronous replication", branch.owner + 1,
                                 lost.size(), lost.front().node + 1));
  }
}

// S13: a primary that has not heard of the end of a pause goes on, and no lease ends it. An operator who asks for a failover says that it is
// stopped: nobody waits for it afterwards either, or a primary that is gone for good would hold up every later failover.
void Monitors::check_end_of_pause(const SimNode& promoted, bool was_chosen) {
  const bool asks_nobody = scene_.modes.patronis.contains(promoted.id());
  for (const auto& other : scene_.nodes) {
    const auto& server = scene_.instance_of(*other);
    if (other.get() == &promoted || scene_.stage.deposed.contains(other->name()) || !other->is_paused() || !server.may_write()) continue;
    const int branch = server.disk().position.branch;
    if (was_chosen) said_to_be_stopped_.insert(branch);
    if (said_to_be_stopped_.contains(branch) || asks_nobody || scene_.configuration().pause || scene_.stage.store_is_in_doubt()) continue;
    scene_.violation(fmt::format("S13 {} was promoted after a pause of which {}, a running primary, has not heard the end", promoted.name(), other->name()));
  }
}

// S11: with check_timeline nobody is promoted from a timeline that the cluster's history in the store has left behind.
void Monitors::check_timeline(const Branch& branch) {
  const auto recorded = scene_.raft.cluster()->timeline();
  if (recorded.known() && branch.timeline <= recorded.value) {
    scene_.violation(fmt::format("S11 n{} began timeline {} though the store records timeline {}", branch.owner + 1, branch.timeline, recorded.value));
  }
}

void Monitors::note_forgotten_timelines(model::Timeline newest) {
  const model::Timeline before = std::exchange(newest_in_store_, newest);
  if (!scene_.stage.store_is_in_doubt()) return;
  for (auto number = newest.value + 1; number <= before.value; ++number) forgotten_.insert({number});
}

// S29: a number is the name of one timeline, unless a store that was restored or emptied has forgotten it. Patroni and an
// operator take what PostgreSQL gives.
void Monitors::check_number(int id) {
  const auto& branch = scene_.wal.branch(id);
  if (scene_.stage.promoted_by_hand.erase(branch.owner) > 0 || forgotten_.contains({branch.timeline}) || scene_.modes.patronis.contains(branch.owner)) return;
  for (int other = 0; other < id; ++other) {
    if (scene_.wal.branch(other).owner >= scene_.modes.nodes) continue;  // another site has a store of its own
    if (scene_.wal.branch(other).timeline != branch.timeline || scene_.wal.root_of(other) != scene_.wal.root_of(id)) continue;
    scene_.violation(fmt::format("S29 n{} began timeline {}, as n{} had done before", branch.owner + 1, branch.timeline, scene_.wal.branch(other).owner + 1));
  }
}

void Monitors::at_the_end() {
  const SimNode* leader = scene_.leader();
  if (!leader) return;
  const auto missing = scene_.wal.missing(scene_.instance_of(*leader).disk().position);
  if (missing.empty() || scene_.stage.promises_are_in_doubt) return;
  const auto& commit = missing.front();
  scene_.violation(fmt::format("lost commit: position {} of n{} is not in the final leader's history", commit.position.lsn, commit.node + 1));
}

}  // namespace matriarch::simulation
