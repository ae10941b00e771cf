#include "checks/takeover_time.hpp"

#include <gtest/gtest.h>

#include "model/timestamp.hpp"

namespace matriarch::checks {
namespace {

using namespace std::chrono_literals;

model::DynamicSettings as_created() {
  model::DynamicSettings settings;
  settings.timing = {.ttl = 12s, .loop_wait = 1s, .retry_timeout = 3s};
  settings.synchronous_mode = model::SynchronousMode::kOn;
  settings.takeover = true;
  settings.takeover_after = 1300ms;
  return settings;
}

Facts with_a_synchronous_standby() {
  Facts facts{.at = model::WallTime(24h),
              .members = {{.name = "b", .stored = {.name = model::MemberName("b")}, .live = {.there = true}}}};
  facts.cluster.sync = {.voters = {model::MemberName("b")}, .offer = 7};
  return facts;
}

TEST(TakeoverTime, TheDefaultBearsWhatTheManualSays) {
  EXPECT_EQ(silence_borne(as_created()), "outages of 1 s (the primary's host) and 5.3 s (the network or the store)");
}

TEST(TakeoverTime, FalseAlarmsShowWithTheirSeconds) {
  Facts facts = with_a_synchronous_standby();
  EXPECT_EQ(takeover_time(facts, as_created()), "after 1.3 s without a reply");
  facts.members[0].live.false_alarms = 1;
  EXPECT_EQ(takeover_time(facts, as_created()),
            "after 2.4 s without a reply (raised from 1.3 s by a recent false alarm)");
  facts.members[0].live.false_alarms = 4;
  EXPECT_EQ(takeover_time(facts, as_created()),
            "only after the lease expires (ttl 12 s), because there were too many recent false alarms");
}

TEST(TakeoverTime, OnlyUnplannedChangesDelayIt) {
  Facts facts = with_a_synchronous_standby();
  auto& lines = facts.cluster.history.emplace().lines;
  for (const std::uint32_t timeline : {1U, 2U, 3U})
    lines.push_back({.timeline = {timeline}, .timestamp = model::format_timestamp(facts.at - 1min)});
  EXPECT_EQ(takeover_time(facts, as_created()),
            "only after the lease expires (ttl 12 s), because the primary has failed too often recently");
  facts.cluster.status.planned_ends = {model::Timeline{2}};
  EXPECT_EQ(takeover_time(facts, as_created()), "after 1.3 s without a reply");
}

}  // namespace
}  // namespace matriarch::checks
