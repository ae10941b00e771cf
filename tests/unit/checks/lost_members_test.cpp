#include "checks/lost_members.hpp"

#include <gmock/gmock.h>

namespace matriarch::checks {
namespace {

TEST(MembersAway, OneThatWasRemovedIsNotAwayThoughItsSlotIsStillKept) {
  model::Cluster cluster;
  cluster.status.retain_slots = {"db2", "db3"};
  cluster.roster.entries[model::MemberName("db3")].state = model::RosterEntry::State::kRemoved;
  EXPECT_THAT(members_away(cluster), ::testing::ElementsAre("db2"));
}

}  // namespace
}  // namespace matriarch::checks
