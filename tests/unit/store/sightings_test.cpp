#include "store/sightings.hpp"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "store/layout/roster.hpp"

namespace matriarch::store {
namespace {

using namespace std::chrono_literals;
using RosterState = model::RosterEntry::State;

struct Roster : testing::Test {
  const model::MemberName b{"b"};
  model::Cluster cluster{.initialize = "7405219873312204410"};
  model::WallTime now{500'000h};
  Sightings sightings;

  void SetUp() override {
    for (const char* name : {"a", "b"}) cluster.members[model::MemberName(name)].revision = {1};
    ASSERT_TRUE(writes_after(0s));
  }
  bool writes_after(model::Milliseconds time) {
    now += time;
    sightings.note(cluster, now, 2s, 60s);
    const auto next = sightings.next_roster(cluster, now);
    if (next) cluster.roster = *next;
    return next.has_value();
  }
  model::RosterEntry& entry() { return cluster.roster.entries.at(b); }
};

TEST_F(Roster, ACalmClusterOnlyRenewsIt) {
  EXPECT_FALSE(writes_after(kRosterRenewal - 1s));
  EXPECT_TRUE(writes_after(1s));
  EXPECT_FALSE(writes_after(-1h)) << "a clock that is behind";
}

TEST_F(Roster, ALostMemberKeepsItsTimeUntilItIsBack) {
  writes_after(30s);
  const model::RosterEntry lost{.state = RosterState::kLost, .last_seen = now};
  cluster.members.erase(b);
  EXPECT_TRUE(writes_after(1s));
  sightings = {};
  writes_after(24h);
  EXPECT_EQ(entry(), lost);
  cluster.members[b].revision = {9};
  EXPECT_TRUE(writes_after(1s));
  EXPECT_EQ(entry(), model::RosterEntry{.last_seen = now});
}

TEST_F(Roster, WhoSawAMemberGoCorrectsOneThatWasAwayItself) {
  writes_after(3min);
  const auto last_seen = now;
  sightings.interrupt();
  cluster.members.erase(b);
  entry().state = RosterState::kLost;  // by the other, with the time that was on record
  EXPECT_TRUE(writes_after(20s));
  EXPECT_EQ(entry().last_seen, last_seen);
  EXPECT_FALSE(writes_after(1s));
}

TEST_F(Roster, AKeyThatOutlivedAPowerCutIsNoSighting) {
  const auto before = now;
  sightings.interrupt();
  writes_after(8h);
  writes_after(1s);
  cluster.members.erase(b);
  EXPECT_TRUE(writes_after(1s));
  EXPECT_EQ(entry().last_seen, before);
}

TEST_F(Roster, ARemovedMemberIsBackOnlyIfItStays) {
  entry().state = RosterState::kRemoved;
  EXPECT_FALSE(writes_after(1s) || writes_after(59s));
  cluster.members.erase(b);
  EXPECT_FALSE(writes_after(5s));
  cluster.members[b].revision = {9};
  EXPECT_FALSE(writes_after(1s));
  EXPECT_TRUE(writes_after(60s));
  EXPECT_EQ(entry().state, RosterState::kPresent);
}

TEST_F(Roster, ItIsBoundedWhereNamesNeverReturn) {
  for (std::size_t i = 0; i < 2 * kMostAbsentMembers; ++i) {
    cluster.members = {{model::MemberName(std::to_string(i)), {}}};
    writes_after(1s);
  }
  EXPECT_EQ(cluster.roster.entries.size(), kMostAbsentMembers + 1);
  EXPECT_FALSE(cluster.roster.entries.contains(b));
}

RC_GTEST_PROP(RosterRecord, IsReadAsItWasWritten, ()) {
  const auto word = rc::gen::nonEmpty(rc::gen::container<std::string>(rc::gen::inRange<char>(1, 127)));
  model::Roster roster;
  for (const auto& name : *rc::gen::container<std::vector<std::string>>(word)) {
    roster.entries[model::MemberName(name)] = {static_cast<RosterState>(*rc::gen::inRange(0, 3)),
                                               model::WallTime(1s * *rc::gen::nonNegative<int>()), *word, *word};
  }
  RC_ASSERT(layout::read_roster({.value = layout::write_roster(roster)}) == roster);
}

}  // namespace

}  // namespace matriarch::store
