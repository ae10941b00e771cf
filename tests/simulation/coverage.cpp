#include "simulation/coverage.hpp"

#include <algorithm>
#include <cstdio>
#include <string_view>

#include "rules/house.hpp"

namespace matriarch::simulation {
namespace {

// After so many minutes of faults every other rule has fired.
constexpr std::uint64_t kLargeCampaign = 50'000;

struct Silence {
  std::string_view rule;
  std::string_view reason;
};
constexpr std::string_view kInAStory = "chance seldom gets there, stories/rare does";
constexpr Silence kExpected[] = {
    {"reload-answered", "a reload is answered at the desk, no rule sees it"},
    {"first-view", "the agent decides nothing before its first view"},
    {"lost-lease-before-first-view", "the agent decides nothing before its first view"},
    {"crash-recovery-too-long", "single-user recovery is begun by nodes without the lease alone"},
    {"ask-who-could-take-over", "single-user recovery is begun by nodes without the lease alone"},
    {"own-key-while-starting", "the run directory outlives the agent, and with it the lease to resume"},
    {"bootstrap-begins", "the task begins with the decision that won the claim"},
    {"new-system-id", "the model knows the identifier of what it created"},
    {"upstream-lacks-wal", "no simulated leader removes WAL that a standby needs"},
    {"launch-stuck", "no disk hangs as long as primary_start_timeout"},
    {"stop-overdue", "no stop hangs for five minutes"},
    {"repair-overdue", "no rewind takes five minutes"},
    {"sync-names-taken-back", "a simulated postgresql.conf can always be written"},
    {"tablespace-missing", "no simulated site has a tablespace"},
    {"lock-before-start", "no simulated site has an unlogged table"},
    {"start-as-it-was", "no simulated site has an unlogged table"},
    {"request-loses-slots", "no simulated site has a logical slot"},
    {"copy-without-leader", "no simulated site has a backup"},
    {"run-fence-command", "no simulated site has a fence_command"},
    {"manual-work", "no simulated operator restores a backup or runs pg_upgrade"},
    {"wishes-during-manual-work", "no simulated operator restores a backup or runs pg_upgrade"},
    {"sync-record-overridden", "no simulated operator runs ALTER SYSTEM"},
    {"sync-names-overridden", "no simulated operator runs ALTER SYSTEM"},
    {"sync-override-ended", "no simulated operator runs ALTER SYSTEM"},
    {"guardian-not-armed", "an agent whose guardian is away ends within milliseconds"},
    {"guardian-never-armed", "an agent whose guardian is away ends within milliseconds"},
    {"view-older-than-lease", "the lease is asked for on a view without leader, and views do not go back"},
    {"rewind-failed-lately", "data whose rewind fails is replaced at every simulated site"},
    {"diverged-for-good", "diverged data is rewound or replaced at every simulated site"},
    {"repair-failed-lately", "after a failed repair the server is down, where start-failed-lately waits"},
    {"candidate-without-watchdog", kInAStory},
    {"cut-off", "its five seconds outlast nearly every simulated lease; stories/17-cut-off.txt gets there"},
    {"lags-after-all", kInAStory},
    {"no-longer-in-failsafe", kInAStory},
    {"not-a-running-standby", kInAStory},
    {"peer-on-higher-timeline", kInAStory},
    {"primary-of-old-timeline", kInAStory},
    {"primary-outside-failsafe", kInAStory},
    {"replaced-primary-in-pause", kInAStory},
    {"stray-primary-in-standby-cluster", kInAStory},
    {"successor-serves", kInAStory},
    {"votes-for-another-version", kInAStory},
};

const Silence* reason_for(std::string_view rule) {
  const auto* found = std::find_if(std::begin(kExpected), std::end(kExpected), [&](const Silence& silence) { return silence.rule == rule; });
  return found == std::end(kExpected) ? nullptr : found;
}

}  // namespace

bool judge_silent_rules(const std::map<std::string, std::uint64_t>& fired, std::uint64_t minutes_of_faults) {
  std::string unexpected;
  std::size_t all = 0, silent = 0, missed = 0;
  for (const auto& table : rules::the_house().tables) {
    for (const auto* rows : {&table.duties, &table.verdicts}) {
      for (const auto& rule : *rows) {
        ++all;
        if (fired.contains(std::string(rule.name))) continue;
        ++silent;
        if (reason_for(rule.name)) continue;
        ++missed;
        unexpected += ' ';
        unexpected += rule.name;
      }
    }
  }
  std::printf("%zu of %zu rules never fired\n", silent, all);
  for (const auto& silence : kExpected) {
    if (!fired.contains(std::string(silence.rule))) std::printf("  %.*s: %.*s\n", static_cast<int>(silence.rule.size()), silence.rule.data(), static_cast<int>(silence.reason.size()), silence.reason.data());
  }
  if (missed > 0) std::printf("%zu without a reason:%s\n", missed, unexpected.c_str());
  return missed == 0 || minutes_of_faults < kLargeCampaign;
}

}  // namespace matriarch::simulation
