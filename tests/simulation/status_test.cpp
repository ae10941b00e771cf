// Whenever `status` says OK and ready, the loss of the primary's host leads to a new primary, with nobody's help.
#include <gtest/gtest.h>

#include <cstdlib>

#include "checks/judgement.hpp"
#include "rest/node_document.hpp"
#include "rest/own_documents.hpp"
#include "simulation/faults.hpp"
#include "simulation/healing.hpp"
#include "simulation/performance.hpp"

namespace matriarch::simulation {
namespace {

// By the documents of the real API.
checks::Answered answer_of(Scene& scene, const SimNode& node, const SimNode& asker) {
  const auto snapshot = node.snapshot();
  if (!snapshot || !node.answers_peers() || !scene.network.both_ways(asker.id(), node.id()))
    return {.error = "no answer"};
  auto postgres = std::make_shared<model::PostgresNode>(snapshot->seen.postgres);
  const model::PeerStatus live = node.status_for_peers();
  postgres->query_failed = !live.reachable || node.hangs_since();  // the agent's main thread asks the server
  if (live.replay) postgres->received = live.lsn;
  const rest::Reading reading{.snapshot = snapshot,
                              .settings = snapshot->seen.settings,
                              .postgres = postgres,
                              .lease = snapshot->seen.lease,
                              .now = snapshot->seen.now,
                              .wall_now = snapshot->seen.wall_now};
  const rest::NodeStatus status = rest::status_of(reading);
  return checks::read_answer(rest::node_document(reading, status), rest::status_document(reading, status));
}

checks::Judgement status_on(Scene& scene, const SimNode& asker) {
  checks::Facts facts{
      .cluster_name = "sim", .at = asker.wall_time(), .store_kind = "embedded", .cluster = *scene.raft.cluster()};
  if (!scene.raft.is_in_touch(asker.id())) facts.store_error = "no majority";
  auto& store = facts.store_members.emplace(
      checks::StoreMembers{.answered = true, .has_leader = true, .voters = scene.raft.voters()});
  for (NodeId id = 0; id < static_cast<NodeId>(std::max(store.voters, scene.nodes.size())); ++id) {
    const std::string name = fmt::format("n{}", id + 1);
    if (id >= static_cast<NodeId>(store.voters))
      store.without_vote.push_back(name);
    else if (!scene.raft.is_in_touch(id))
      store.silent_voters.push_back(name + " (simulated)");
  }
  for (const model::MemberView& view : model::describe_members(facts.cluster)) {
    const SimNode* node = scene.find(view.member->name.text);
    facts.members.push_back({.name = view.member->name.text,
                             .stored = *view.member,
                             .view = view,
                             .live = node != nullptr ? answer_of(scene, *node, asker) : checks::Answered{}});
  }
  return checks::judge(facts, "matriarch");
}

using Belief = bool (*)(const checks::Judgement&);

class Trial {
 public:
  explicit Trial(std::uint64_t seed) : performance_(options_for(seed)), dice_(stream(seed, "status")) {}

  // After a few faults, at the first look that is believed, so while the cluster has barely recovered. Null: at none.
  SimNode* primary_when(Belief is_believed) {
    performance_.begin();
    for (int look = 0; look < 80 && !what_is_not_healed(scene_).empty(); ++look) pass(Milliseconds(500));
    std::vector<Fault> faults = all_faults();
    for (auto left = dice_.between(1, 4); left > 0; --left) {
      dice_.one_of(faults).strike(scene_, dice_);
      pass(dice_.between(Milliseconds(100), Milliseconds(3'000)));
    }
    scene_.faults_are_over = true;
    scene_.ambushes.clear();
    for (int look = 0; look < 200; ++look) {
      SimNode* primary = scene_.leader();
      // A store that went back, together with the loss of a host, is beyond the faults that are answered.
      if (primary != nullptr && !scene_.raft.somebody_has_gone_back() && scene_.instance_of(*primary).may_write() &&
          is_believed(status_on(scene_, *primary)))
        return primary;
      pass(Milliseconds(100));
    }
    return nullptr;
  }

  // What no look can foresee, such as a failing pre_promote, ends within that time.
  bool is_replaced(SimNode& primary) {
    scene_.say(-1, "the primary's host is lost for good");
    primary.power_cut();
    const Instant end = scene_.world.now() + std::chrono::minutes(3);
    while (performance_.step(end)) {
      if (primary.service_is_running()) primary.power_cut();
      const SimNode* leader = scene_.leader();
      if (leader != nullptr && scene_.instance_of(*leader).may_write()) return true;
    }
    return false;
  }

  std::string state() const { return what_they_do(scene_); }

 private:
  static Options options_for(std::uint64_t seed) {
    Modes modes = draw_modes(seed, {});
    modes.patronis.clear();  // they have no such documents here
    return {.seed = seed, .trace = std::getenv("MATRIARCH_TRACE") != nullptr, .modes = modes};
  }
  void pass(Milliseconds time) {
    const Instant end = scene_.world.now() + time;
    scene_.after(time, [] {});
    while (performance_.step(end)) {
    }
  }

  Performance performance_;
  Scene& scene_ = performance_.scene;
  Random dice_;
};

std::uint64_t number_in(const char* variable, std::uint64_t otherwise) {
  const char* text = std::getenv(variable);
  return text != nullptr ? std::stoull(text) : otherwise;
}

TEST(Status, OkAndReadyMeansThatThePrimaryIsReplaced) {
  const std::uint64_t first = number_in("MATRIARCH_FIRST_SEED", 1), seeds = number_in("MATRIARCH_SEEDS", 300);
  std::uint64_t tried = 0;
  for (std::uint64_t seed = first; seed < first + seeds; ++seed) {
    Trial trial(seed);
    SimNode* primary = trial.primary_when(
        [](const checks::Judgement& said) { return said.verdict == checks::Verdict::kOk && said.failover_is_ready; });
    if (primary == nullptr) continue;
    ++tried;
    EXPECT_TRUE(trial.is_replaced(*primary)) << "seed " << seed << trial.state();
  }
  fmt::print("status said OK and ready with {} of {} seeds\n", tried, seeds);
  EXPECT_GE(tried, seeds / 3);
}

TEST(Status, OneThatAlwaysSaidSoWouldBeFoundOut) {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    Trial trial(seed);
    SimNode* primary = trial.primary_when([](const checks::Judgement&) { return true; });
    if (primary != nullptr && !trial.is_replaced(*primary)) return;
  }
  FAIL() << "the faults never leave a cluster without a successor";
}

}  // namespace
}  // namespace matriarch::simulation
