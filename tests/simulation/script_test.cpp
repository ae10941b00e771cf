// Each script with several seeds; each deliberate bug that a script names must make it fail.
#include "simulation/script.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdio>
#include <ostream>

namespace matriarch::simulation {

void PrintTo(const Script& script, std::ostream* out) { *out << script.holds; }

namespace {

constexpr std::uint64_t kSeeds = 10, kSeedsForABug = 40;

class Played : public ::testing::TestWithParam<Script> {};

TEST_P(Played, Holds) {
  const Script& script = GetParam();
  std::vector<Milliseconds> measured;
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    const Outcome outcome = play(script, seed);
    for (const auto& what : outcome.violations) ADD_FAILURE() << "seed " << seed << ": " << what;
    measured.insert(measured.end(), outcome.measured.begin(), outcome.measured.end());
  }
  if (measured.empty()) return;
  std::sort(measured.begin(), measured.end());
  std::printf("%.*s: median %lld ms, longest %lld ms\n", static_cast<int>(script.name.size()), script.name.data(),
              static_cast<long long>(measured[measured.size() / 2].count()), static_cast<long long>(measured.back().count()));
}

TEST_P(Played, FailsWithItsBug) {
  const Script& script = GetParam();
  if (script.broken_by.empty()) return;
  const auto bugs = deliberate_bugs();
  const auto bug = std::find_if(bugs.begin(), bugs.end(), [&](const NamedBug& named) { return named.name == script.broken_by; });
  ASSERT_NE(bug, bugs.end()) << script.broken_by;
  for (std::uint64_t seed = 1; seed <= kSeedsForABug; ++seed) {
    if (!play(script, seed, bug->bugs).violations.empty()) return;
  }
  FAIL() << "holds in spite of " << script.broken_by;
}

// The nodes without data wait for the one that has it, and that one waits for the store's majority.
void only_the_primary_brings_data_to_an_empty_store(Act& act) {
  const SimNode& primary = act.primary();
  act.scene.restore_store(consensus::machine::Machine().snapshot());
  act.until("the store is empty", Milliseconds(1'000), [&] { return !act.scene.raft.machine().find("initialize"); });
  for (const auto& node : act.scene.nodes) node->power_cut();
  for (const auto& node : act.scene.nodes) {
    if (node.get() != &primary) act.scene.instance_of(*node).disk() = {};
  }
}

TEST(Healing, DoesNotNeedDataOnAMajorityOfTheNodes) {
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) {
    const Outcome outcome = play({.play = only_the_primary_brings_data_to_an_empty_store}, seed);
    EXPECT_EQ(outcome.violations, std::vector<std::string>{}) << "seed " << seed;
  }
}

void switch_over(Act& act, SimNode& from, const SimNode& to) {
  act.pass(Milliseconds(5'000));
  from.ask({.kind = ports::Request::Kind::kWriteFailover, .body = {{"leader", from.name()}, {"member", to.name()}}});
  act.until_another_writes(from, Milliseconds(10'000));
}

// Two promotions pass while the first primary is off. Then the store goes back, and those who knew of them lose their data.
void everybody_forgets_two_timelines(Act& act) {
  Scene& scene = act.scene;
  SimNode& first = act.primary();
  const std::string saved = scene.raft.machine().snapshot();
  first.power_cut();
  act.until_another_writes(first, Milliseconds(10'000));
  SimNode& second = *scene.leader();
  SimNode& third = **std::ranges::find_if(scene.nodes, [&](const auto& node) { return node.get() != &first && node.get() != &second; });
  switch_over(act, second, third);
  scene.restore_store(saved);
  act.until("the store is restored", Milliseconds(1'000), [&] { return !scene.raft.cluster()->claimed_timeline.known(); });
  for (SimNode* node : {&second, &third}) {
    node->power_cut();
    scene.instance_of(*node).disk() = {};
  }
  for (const auto& node : scene.nodes) node->start_service();
  act.until("promises count again", Milliseconds(60'000), [&] { return !scene.stage.promises_are_in_doubt; });
  while (scene.raft.cluster()->claimed_timeline.value < 3) switch_over(act, act.primary(), act.standby(true));
}

TEST(Monitors, AllowATimelineNumberThatARestoredStoreHasForgotten) {
  const Script script{.set_up = [](Modes& modes) { modes.dynamic["synchronous_mode"] = true; }, .play = everybody_forgets_two_timelines};
  for (std::uint64_t seed = 1; seed <= kSeeds; ++seed) EXPECT_EQ(play(script, seed).violations, std::vector<std::string>{}) << "seed " << seed;
}

std::string name_of(const ::testing::TestParamInfo<Script>& info) { return std::string(info.param.name); }
INSTANTIATE_TEST_SUITE_P(Scars, Played, ::testing::ValuesIn(scars()), name_of);
INSTANTIATE_TEST_SUITE_P(Bounds, Played, ::testing::ValuesIn(bounds()), name_of);

}  // namespace
}  // namespace matriarch::simulation
