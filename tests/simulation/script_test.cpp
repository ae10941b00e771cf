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

std::string name_of(const ::testing::TestParamInfo<Script>& info) { return std::string(info.param.name); }
INSTANTIATE_TEST_SUITE_P(Scars, Played, ::testing::ValuesIn(scars()), name_of);
INSTANTIATE_TEST_SUITE_P(Bounds, Played, ::testing::ValuesIn(bounds()), name_of);

}  // namespace
}  // namespace matriarch::simulation
