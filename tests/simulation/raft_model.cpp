#include "simulation/raft_model.hpp"

#include <algorithm>

#include "store/layout/read.hpp"

namespace matriarch::simulation {

namespace machine = consensus::machine;

namespace {
constexpr Milliseconds kElectionTimeout{150};
constexpr Milliseconds kTick{25};
}  // namespace

RaftModel::RaftModel(World& world, Network& network, int replicas, int voters, StoreBugs bugs)
    : world_(world), network_(network), bugs_(bugs), replicas_(static_cast<std::size_t>(replicas)), voters_(voters) {
  leaderless_since_ = world_.now();
  machine_.apply({.body = consensus::machine::SetFeatureLevel{.level = consensus::machine::kFeatureLevel}});
  watch_leadership();
}

bool RaftModel::has_majority(NodeId replica) const {
  const auto& own = replicas_[static_cast<std::size_t>(replica)];
  if (!has_a_say(own)) return false;
  int reached = 0;
  for (NodeId other = 0; other < voters_; ++other) {
    const auto& voter = replicas_[static_cast<std::size_t>(other)];
    if (has_a_say(voter) && (other == replica || network_.both_ways(replica, other))) ++reached;
  }
  return reached * 2 > voters_;
}

// Nobody votes for a log that is shorter than its own.
bool RaftModel::would_win(NodeId candidate) const {
  const auto length = [&](NodeId replica) {
    const auto& log = replicas_[static_cast<std::size_t>(replica)].log;
    return log ? log->step() : machine_.step();
  };
  int votes = 0;
  for (NodeId other = 0; other < voters_; ++other) {
    if (!has_a_say(replicas_[static_cast<std::size_t>(other)])) continue;
    if (other == candidate || (network_.both_ways(candidate, other) && length(other) <= length(candidate))) ++votes;
  }
  return votes * 2 > voters_;
}

bool RaftModel::is_in_touch(NodeId at) const {
  return !answers_nobody_ && leader_ && is_up(at) && has_majority(*leader_) && (at == *leader_ || network_.both_ways(at, *leader_));
}

// ---- leadership ----------------------------------------------------------------------------------------------------

void RaftModel::watch_leadership() {
  if (leader_ && !is_up(*leader_)) {
    leader_.reset();
    leaderless_since_ = world_.now();
  }
  if (leader_ && !has_majority(*leader_)) {
    if (no_majority_since_ == Instant{}) no_majority_since_ = world_.now();
    if (world_.now() - no_majority_since_ > kElectionTimeout) depose();
  } else {
    no_majority_since_ = Instant{};
  }
  if (!leader_ && world_.now() - *leaderless_since_ >= kElectionTimeout) elect();
  bring_up_to_date();
  spread_term();
  judge_leases();
  world_.at(world_.now() + kTick, kNobody, [this] { watch_leadership(); });
}

// Followers copy what they lack; one whose log has gone back is taken out by a majority without it, and joins as a new member.
void RaftModel::bring_up_to_date() {
  if (!leader_ || !has_majority(*leader_)) return;
  for (NodeId replica = 0; replica < static_cast<NodeId>(replicas_.size()); ++replica) {
    auto& one = replicas_[static_cast<std::size_t>(replica)];
    if (!one.log || !one.up || (replica != *leader_ && !network_.both_ways(replica, *leader_))) continue;
    one.log.reset();
    one.has_gone_back = false;
  }
}

RaftModel::Copy RaftModel::copy_of(NodeId replica) const {
  const auto& log = replicas_[static_cast<std::size_t>(replica)].log;
  return log ? log : std::make_shared<const machine::Machine>(machine_);
}

void RaftModel::go_back(NodeId replica, Copy copy) {
  auto& one = replicas_[static_cast<std::size_t>(replica)];
  if (copy->step() >= (one.log ? one.log->step() : machine_.step())) return;  // nothing has happened since
  one.log = std::move(copy);
  one.has_gone_back = true;
}

void RaftModel::depose(Milliseconds unaware_for) {
  if (!leader_) return;
  const bool led = is_up(*leader_) && replicas_[static_cast<std::size_t>(*leader_)].clock.may_judge();
  if (led) deposed_ = {.node = *leader_, .term = term_, .knows = std::make_shared<const machine::Machine>(machine_), .until = world_.now() + unaware_for};
  replicas_[static_cast<std::size_t>(*leader_)].clock.follow();
  leader_.reset();
  leaderless_since_ = world_.now();
  no_majority_since_ = Instant{};
}

void RaftModel::elect() {
  std::vector<NodeId> candidates;
  for (NodeId replica = 0; replica < voters_; ++replica) {
    if (has_majority(replica) && would_win(replica)) candidates.push_back(replica);
  }
  if (candidates.empty() || !world_.random().chance(0.25)) return;  // split votes: some ticks pass
  leader_ = candidates[world_.random().between(0, candidates.size() - 1)];
  leaderless_since_.reset();
  ++term_;
  if (auto& log = replicas_[static_cast<std::size_t>(*leader_)].log) {
    machine_ = *log;
    for (auto& replica : replicas_) replica.log.reset();
    cluster_.reset();
    has_lost_commits_ = true;
    if (changed_) changed_();
  }
  spread_term();
  auto& clock = replicas_[static_cast<std::size_t>(*leader_)].clock;
  clock.lead(term_);
  ask_for_lease_times(term_);
  if (bugs_.fresh_leader_expires) {
    // Judges before it has applied its own barrier, and takes every lease for silent since for ever.
    std::vector<machine::ExpireLease> all;
    for (const auto& [id, lease] : machine_.leases()) all.push_back({.id = id, .kept_alive_at = lease.kept_alive_at});
    for (const auto& expire : all) apply({.body = expire}, world_.now());
  }
  // The barrier: an entry of its own term, committed like any other.
  const auto term = term_;
  world_.at(world_.now() + std::chrono::microseconds(world_.random().between(300, 3000)), kNobody, [this, term] {
    if (leader_ && term == term_ && has_majority(*leader_)) replicas_[static_cast<std::size_t>(*leader_)].clock.barrier_applied(term, true);
  });
}

// Whoever votes for a leader, or hears it, is in its term from then on.
void RaftModel::spread_term() {
  if (!leader_) return;
  for (NodeId replica = 0; replica < static_cast<NodeId>(replicas_.size()); ++replica) {
    auto& one = replicas_[static_cast<std::size_t>(replica)];
    if (one.up && (replica == *leader_ || network_.both_ways(replica, *leader_))) one.term = term_;
  }
}

void RaftModel::ask_for_lease_times(std::uint64_t term) {
  if (!leader_ || term != term_) return;
  auto& clock = replicas_[static_cast<std::size_t>(*leader_)].clock;
  if (bugs_.asks_nobody) return clock.majority_told(term, {});
  std::vector<NodeId> others;
  for (NodeId other = 0; other < voters_; ++other) {
    const auto& one = replicas_[static_cast<std::size_t>(other)];
    if (other != *leader_ && has_a_say(one) && one.term == term && network_.both_ways(other, *leader_)) others.push_back(other);
  }
  const auto missing = static_cast<std::size_t>(voters_ / 2);
  if (others.size() < missing) {
    world_.at(world_.now() + kTick, kNobody, [this, term] { ask_for_lease_times(term); });
    return;
  }
  std::vector<machine::LeaseClock::Told> told;
  while (told.size() < missing) {  // whoever answers first
    const auto next = others.begin() + static_cast<std::ptrdiff_t>(world_.random().between(0, others.size() - 1));
    told.push_back({.times = replicas_[static_cast<std::size_t>(*next)].clock.times(time()), .received = time()});
    others.erase(next);
  }
  clock.majority_told(term, std::move(told));
}

void RaftModel::set_up(NodeId replica, bool up) {
  auto& r = replicas_[static_cast<std::size_t>(replica)];
  if (r.up == up) return;
  r.up = up;
  r.clock = machine::LeaseClock(time());
  if (up) r.clock.observe_all(machine_, bugs_.restarted_knows ? std::chrono::nanoseconds() : time());
  if (!up && leader_ == replica) depose();
}

// ---- the log -------------------------------------------------------------------------------------------------------

void RaftModel::answer_nobody(bool silent) {
  answers_nobody_ = silent;
  if (!silent && changed_) changed_();  // watches are served again
}

void RaftModel::propose(NodeId at, machine::Command command, std::function<void(machine::Applied)> answer) {
  if (!answers_nobody_) forward(at, std::move(command), std::move(answer));
}

std::optional<RaftModel::Leadership> RaftModel::leadership_seen_by(NodeId at) const {
  if (deposed_ && world_.now() < deposed_->until && is_up(deposed_->node)) {
    const bool hears_the_new_one = leader_ && network_.both_ways(at, *leader_);
    if (at == deposed_->node ? !hears_the_new_one : network_.both_ways(at, deposed_->node) && !hears_the_new_one) return deposed_;
  }
  if (!leader_ || !replicas_[static_cast<std::size_t>(*leader_)].clock.may_judge()) return std::nullopt;
  return Leadership{.node = *leader_, .term = term_, .knows = nullptr, .until = {}};
}

// False: this keep-alive has to be an entry.
bool RaftModel::renew(NodeId at, const machine::KeepAlive& alive, const std::function<void(machine::Applied)>& answer) {
  const auto leadership = leadership_seen_by(at);
  if (!leadership) return false;
  const machine::Machine& known = leadership->knows ? *leadership->knows : machine_;
  const auto* lease = known.find_lease(alive.id);
  if (!lease || replicas_[static_cast<std::size_t>(leadership->node)].clock.is_being_expired(alive.id)) return false;
  const auto there = at == leadership->node ? std::optional<Instant::duration>(Instant::duration{}) : network_.carries(at, leadership->node);
  if (!there) return true;  // lost
  auto round = std::make_shared<Round>(Round{.of = *leadership, .lease = *lease, .applied = {}, .missing = voters_ / 2 + 1, .answer = {}});
  round->applied.outcome = {.revision = known.revision(), .answer = known.describe_kept(*lease)};
  round->answer = [this, at, leader = leadership->node, answer, applied = round->applied] {
    const auto back = at == leader ? std::optional<Instant::duration>(Instant::duration{}) : network_.carries(leader, at);
    if (back) world_.at(world_.now() + *back, kNobody, [answer, applied] { answer(applied); });
  };
  world_.at(world_.now() + *there, kNobody, [this, round] {
    // The leader looks when it is asked; what has changed on the way there is as good as lost.
    const auto& clock = replicas_[static_cast<std::size_t>(round->of.node)].clock;
    const bool is_known = round->of.knows || machine_.find_lease(round->lease.id);
    if (!is_known || clock.is_being_expired(round->lease.id)) return;
    for (NodeId voter = 0; voter < voters_; ++voter) note(round, voter);
  });
  return true;
}

void RaftModel::note(const std::shared_ptr<Round>& round, NodeId voter) {
  const NodeId leader = round->of.node;
  const auto there = voter == leader ? std::optional<Instant::duration>(Instant::duration{}) : network_.carries(leader, voter);
  if (!there) return;
  world_.at(world_.now() + *there, kNobody, [this, round, voter, leader] {
    auto& one = replicas_[static_cast<std::size_t>(voter)];
    if (!has_a_say(one) || (one.term != round->of.term && !bugs_.deposed_confirms)) return;
    one.clock.renewed(round->lease.id, Milliseconds(round->lease.ttl_ms), time());
    const auto back = voter == leader ? std::optional<Instant::duration>(Instant::duration{}) : network_.carries(voter, leader);
    if (!back) return;
    world_.at(world_.now() + *back, kNobody, [this, round, leader] {
      if (is_up(leader) && --round->missing == 0) round->answer();
    });
  });
}

void RaftModel::forward(NodeId at, machine::Command command, std::function<void(machine::Applied)> answer) {
  if (const auto* alive = std::get_if<machine::KeepAlive>(&command.body); alive && is_up(at) && renew(at, *alive, answer)) return;
  if (!is_up(at) || !leader_) return;
  const auto forwarded = at == *leader_ ? std::optional<Instant::duration>(Instant::duration{}) : network_.carries(at, *leader_);
  if (!forwarded) return;
  Proposal proposal{.command = std::move(command), .answer = std::move(answer), .term = term_, .arrived = world_.now() + *forwarded};
  const auto back = at == *leader_ ? Instant::duration{} : network_.delay(*leader_, at);
  const auto replicate = std::chrono::microseconds(world_.random().between(200, static_cast<std::uint64_t>(longest_commit_.count())));
  world_.at(world_.now() + *forwarded + replicate + back, kNobody, [this, proposal = std::move(proposal)] { commit(proposal); });
}

void RaftModel::commit(Proposal proposal) {
  if (leader_ && proposal.term == term_ && has_majority(*leader_)) {
    if (const auto* alive = std::get_if<machine::KeepAlive>(&proposal.command.body)) {
      if (machine::waited_too_long(machine_, *alive, world_.now() - proposal.arrived)) return;
    }
    const auto applied = apply(proposal.command, proposal.arrived);
    proposal.answer(applied);
    return;
  }
  // Leadership was lost under way: the entry survives in the next leader's log or it does not; nobody is told.
  if (world_.random().chance(0.5)) {
    if (!leader_ || !has_majority(*leader_)) {
      world_.at(world_.now() + kElectionTimeout, kNobody, [this, proposal = std::move(proposal)]() mutable {
        if (leader_ && has_majority(*leader_)) apply(proposal.command, proposal.arrived);
      });
    } else {
      apply(proposal.command, proposal.arrived);
    }
  }
}

machine::Applied RaftModel::apply(const machine::Command& command, Instant received) {
  for (NodeId replica = 0; leader_ && replica < static_cast<NodeId>(replicas_.size()); ++replica) {
    auto& one = replicas_[static_cast<std::size_t>(replica)];
    if (!one.log && replica != *leader_ && (!one.up || !network_.both_ways(replica, *leader_))) one.log = std::make_shared<const machine::Machine>(machine_);
  }
  auto applied = machine_.apply(command);
  for (auto& replica : replicas_) {
    if (replica.up) replica.clock.observe(machine_, applied, received.time_since_epoch());
  }
  // A restored state has no events: every watch begins anew.
  const bool replaces_all = std::holds_alternative<machine::RestoreKeys>(command.body);
  if ((!applied.events.empty() || replaces_all) && changed_) changed_();
  return applied;
}

void RaftModel::judge_leases() {
  if (!leader_ || !has_majority(*leader_)) return;
  auto& clock = replicas_[static_cast<std::size_t>(*leader_)].clock;
  for (const auto& expire : clock.due(time(), kElectionTimeout)) {
    // Proposed now, committed a little later: a keep-alive may come in between.
    forward(*leader_, {.body = expire}, [](const machine::Applied&) {});
  }
}

std::shared_ptr<const model::Cluster> RaftModel::cluster() {
  const model::Revision revision{machine_.revision()};
  if (!cluster_ || cluster_->revision != revision) {
    store::layout::Records records;
    if (const auto all = machine_.range({.keys = {.key = std::string(1, '\0'), .end = std::string(1, '\0')}})) {
      for (const auto& kv : all->kvs) records[kv->key] = {.value = kv->value, .mod_revision = kv->mod_revision, .session = kv->lease};
    }
    cluster_ = std::make_shared<const model::Cluster>(store::layout::read_cluster(records, revision, cluster_.get()));
  }
  return cluster_;
}

void RaftModel::read(NodeId at, std::function<void()> answer) {
  if (answers_nobody_ || !is_up(at) || !leader_) return;
  const auto there = at == *leader_ ? std::optional<Instant::duration>(Instant::duration{}) : network_.carries(at, *leader_);
  if (!there) return;
  const auto term = term_;
  const auto confirm = std::chrono::microseconds(world_.random().between(200, 3000));
  world_.at(world_.now() + *there + confirm, kNobody, [this, term, answer = std::move(answer)] {
    if (leader_ && term == term_ && has_majority(*leader_)) answer();
  });
}

}  // namespace matriarch::simulation
