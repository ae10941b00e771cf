// Whenever `status` says OK and ready, the loss of the primary's host leads to a new primary, with nobody's help.
#include <gtest/gtest.h>

#include <cmath>
#include <cstdlib>

#include "checks/judgement.hpp"
#include "model/json_text.hpp"
#include "rest/member_state.hpp"
#include "rest/node_document.hpp"
#include "rest/own_documents.hpp"
#include "simulation/faults.hpp"
#include "simulation/healing.hpp"
#include "simulation/performance.hpp"
#include "store/layout/public_view.hpp"

namespace matriarch::simulation {
namespace {

boost::json::object over_the_wire(const boost::json::object& document) {
  return model::read_json(model::write_json(document)).value_or(nullptr).as_object();
}

// By the documents of the real API, which must lose nothing of the member's state.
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
  const auto patroni = over_the_wire(rest::node_document(reading, status)),
             own = over_the_wire(rest::status_document(reading, status));
  model::MemberState told = rest::state_of_member(reading, status), heard = model::read_member_state(patroni, own);
  for (auto* state : {&told, &heard}) {  // the last digit of a double is not kept
    for (auto* seconds : {&state->lease_margin, &state->commits_wait_for, &state->takes_no_connections_for}) {
      if (*seconds) **seconds = std::round(**seconds * 997);
    }
  }
  EXPECT_TRUE(told == heard) << patroni << own;
  return checks::read_answer(patroni, own);
}

checks::Judgement status_on(Scene& scene, const SimNode& asker, const model::Cluster& cluster) {
  checks::Facts facts{.cluster_name = "sim", .at = asker.wall_time(), .store_kind = "embedded", .cluster = cluster};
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
          is_believed(status_on(scene_, *primary, *scene_.raft.cluster())))
        return primary;
      pass(Milliseconds(100));
    }
    return nullptr;
  }

  // While faults strike. Returns how many looks have found something wrong.
  int compare_store_and_api() {
    const auto findings_by = [&](const model::Cluster& cluster) {
      const checks::Judgement said = status_on(scene_, *scene_.nodes.front(), cluster);
      std::string text = fmt::format("{} {}", to_text(said.verdict), said.failover_is_ready);
      for (const auto& promise : said.promises) text += "\n" + promise.text;
      for (const auto& cause : said.causes) text += fmt::format("\n{} {} {}", cause.code, cause.member, cause.text);
      return text;
    };
    performance_.begin();
    std::vector<Fault> faults = all_faults();
    int troubled = 0;
    for (int look = 0; look < 40; ++look) {
      if (look >= 10 && look % 5 == 0) dice_.one_of(faults).strike(scene_, dice_);
      pass(dice_.between(Milliseconds(50), Milliseconds(1'500)));
      const auto by_api =
          store::layout::read_public_view(over_the_wire(store::layout::public_view(*scene_.raft.cluster())));
      const std::string by_store = findings_by(*scene_.raft.cluster());
      EXPECT_EQ(findings_by(by_api.value_or(model::Cluster())), by_store);
      troubled += by_store.starts_with("OK") ? 0 : 1;
    }
    return troubled;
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

TEST(Status, IsTheSameByTheStoreAndByTheApi) {
  int troubled = 0;
  for (std::uint64_t seed = 1; seed <= number_in("MATRIARCH_SEEDS", 100) && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    troubled += Trial(seed).compare_store_and_api();
  }
  EXPECT_GE(troubled, 100);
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
