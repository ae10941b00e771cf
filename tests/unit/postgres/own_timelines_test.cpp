#include "postgres/formats/own_timelines.hpp"

#include <gtest/gtest.h>

#include <boost/json/object.hpp>
#include <cstdint>
#include <initializer_list>
#include <string_view>

namespace matriarch::postgres {
namespace {

// Timeline n ended at position n.
model::Cluster site_that_led_on(std::initializer_list<std::uint32_t> ended, std::uint32_t claimed) {
  model::Cluster cluster{.history = model::HistoryKey{}, .claimed_timeline = {claimed}};
  for (const auto timeline : ended) cluster.history->lines.push_back({.timeline = {timeline}, .lsn = {timeline}});
  return cluster;
}

model::Cluster with_leader_as(std::string_view role, model::Cluster cluster) {
  const model::MemberName name("a1");
  cluster.leader = model::LeaderKey{.name = name};
  cluster.members[name].role = role;
  return cluster;
}

ArchiveReader reader_on(std::uint32_t timeline, bool is_shut_out = false) {
  ArchiveReader reader{.timeline = {timeline},
                       .checkpoint_timeline = {timeline},
                       .history = {.timeline = {timeline}},
                       .is_shut_out = is_shut_out};
  for (std::uint32_t ended = 1; ended < timeline; ++ended)
    reader.history.lines.push_back({.timeline = {ended}, .lsn = {ended}});
  return reader;
}

model::Settings following(const boost::json::object& section = {{"host", "b1"}}) {
  model::Settings settings;
  settings.dynamic.document["standby_cluster"] = section;
  settings.dynamic.standby_cluster = {.host = "b1", .restore_command = "the node's own, with lock_commands"};
  return settings;
}

TEST(OwnTimelines, AReturnedSiteReadsNoArchiveUntilTheOtherIsBeyondItsNumbers) {
  const auto returned = site_that_led_on({1, 2, 3}, 4);
  EXPECT_TRUE(is_shut_out_of_archive(reader_on(3), returned, following()));
  EXPECT_TRUE(is_shut_out_of_archive(reader_on(4), returned, following()));
  EXPECT_FALSE(is_shut_out_of_archive(reader_on(5, true), returned, following()));
}

TEST(OwnTimelines, ARewoundMemberReadsNoneUntilItsCheckpointIsBeyondThem) {
  const auto returned = site_that_led_on({1, 2}, 3);
  ArchiveReader rewound = reader_on(4);
  rewound.history.lines[1].lsn = {99};  // the other site's timeline 3 began elsewhere
  for (const std::uint32_t checkpoint : {2U, 3U, 4U}) {
    rewound.checkpoint_timeline = {checkpoint};
    EXPECT_EQ(is_shut_out_of_archive(rewound, returned, following()), checkpoint < 4) << checkpoint;
  }
}

TEST(OwnTimelines, ASiteThatPatroniLedIsKnownByItsHistory) {
  EXPECT_TRUE(is_shut_out_of_archive(reader_on(3), site_that_led_on({1, 2}, 0), following()));
  EXPECT_FALSE(is_shut_out_of_archive(reader_on(4), site_that_led_on({1, 2}, 0), following()));
}

TEST(OwnTimelines, AfterAPlannedMoveAnOldBackupGetsItsWal) {
  ArchiveReader restored = reader_on(4, true);
  restored.timeline = restored.checkpoint_timeline = {2};
  EXPECT_FALSE(is_shut_out_of_archive(restored, site_that_led_on({1, 2}, 3), following()));
}

TEST(OwnTimelines, AnArchiveWithTheOtherSitesFilesIsRead) {
  EXPECT_FALSE(is_shut_out_of_archive(reader_on(1), model::Cluster{}, following())) << "this site never led";
  ArchiveReader rewound = reader_on(3);
  rewound.history.lines[1].lsn = {99};
  rewound.newest_in_archive = {4};
  EXPECT_FALSE(is_shut_out_of_archive(rewound, site_that_led_on({1, 2}, 4), following())) << "it passed over 3";
  const auto by_archive = following({{"restore_command", "fetch %f %p"}});
  EXPECT_FALSE(is_shut_out_of_archive(reader_on(3, true), site_that_led_on({1, 2}, 3), by_archive));
}

TEST(OwnTimelines, ItLastsThroughTheMoveBack) {
  const auto before = with_leader_as("standby_leader", site_that_led_on({1, 2}, 3));
  EXPECT_TRUE(is_shut_out_of_archive(reader_on(3, true), before, {}));
  const auto after = with_leader_as("primary", site_that_led_on({1, 2}, 4));
  EXPECT_TRUE(is_shut_out_of_archive(reader_on(3, true), after, {}));
  EXPECT_TRUE(is_shut_out_of_archive(reader_on(0, true), after, {}));
  EXPECT_FALSE(is_shut_out_of_archive(reader_on(4, true), after, {}));
}

TEST(OwnTimelines, AClusterWithAPrimaryReadsItsArchive) {
  const auto cluster = with_leader_as("primary", site_that_led_on({1, 2}, 3));
  EXPECT_FALSE(is_shut_out_of_archive(reader_on(2), cluster, {}));
  EXPECT_FALSE(is_shut_out_of_archive(reader_on(3, true), cluster, {})) << "the demotion was called off";
}

}  // namespace
}  // namespace matriarch::postgres
