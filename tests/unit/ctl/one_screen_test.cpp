// What an operator reads at night is short, and claims no more than is known.
#include <fmt/format.h>
#include <gmock/gmock.h>

#include <algorithm>

#include "ctl/showing/status_report.hpp"
#include "unit/ctl/healthy_facts.hpp"

namespace matriarch::ctl {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;
using testing::Not;

std::string screen_of_status(const Facts& facts) {
  return status_text(facts, checks::judge(facts, "matriarch"), {});
}

TEST(OneScreen, OfManySlotsStatusNamesTheWorst) {
  Facts facts = sample::healthy();
  checks::Answered& primary = sample::member(facts, "pg-a").live;
  std::vector<model::PhysicalOrLogicalSlot> slots;
  slots.reserve(40);
  for (std::uint64_t i = 0; i < 40; ++i) {
    slots.push_back({.name = fmt::format("feed_{:02}", i),
                     .logical = true,
                     .confirmed_flush_lsn = {primary.location.value - i},
                     .active = i != 7});
  }
  primary.logical_slots = slots;
  const std::string text = screen_of_status(facts);
  EXPECT_LT(std::ranges::count(text, '\n'), 35) << text;
  EXPECT_THAT(text, testing::ContainsRegex("feed_07 is 7 B behind, not connected\n +feed_39 is 39 B behind\n"));
  EXPECT_THAT(text, HasSubstr("and 37 more slots, at most 37 B behind"));
  const auto document = status_json(facts, checks::judge(facts, "matriarch"));
  EXPECT_EQ(document.at("consumers").as_array().size(), 40U);
  EXPECT_GE(document.at("because").as_array().size(), 40U);
}

TEST(OneScreen, UntilALossIsOnRecordItsTimeIsOnlyABound) {
  Facts facts = sample::healthy();
  model::RosterEntry& entry = facts.cluster.roster.entries[model::MemberName("pg-z")] = {.last_seen = facts.at - 3min};
  facts.lost = checks::lost_members(facts.cluster, std::nullopt);
  EXPECT_THAT(screen_of_status(facts), HasSubstr("last seen 2030-03-04 10:49:27 UTC or later"));
  EXPECT_THAT(screen_of_status(facts), Not(HasSubstr("3 min ago")));
  entry.state = model::RosterEntry::State::kLost;
  facts.lost = checks::lost_members(facts.cluster, std::nullopt);
  EXPECT_THAT(screen_of_status(facts), HasSubstr("last seen 2030-03-04 10:49:27 UTC (3 min ago)"));
}

TEST(OneScreen, EventsPrintsTheNewestUnlessAskedForMore) {
  boost::json::array events;
  for (int id = 1; id <= 300; ++id)
    events.push_back({{"id", id},
                      {"at", "2030-03-04T10:00:00Z"},
                      {"kind", "member_back"},
                      {"details", {{"name", fmt::format("n{}", id)}}}});
  Desk desk;
  desk.program = "matriarch";
  desk.answer = [&](const Call& call) {
    const bool has_them = call.api_url.contains("192.0.2.11") && call.endpoint.starts_with("matriarch/events");
    return net::HttpResponse{.status = 200, .body = has_them ? boost::json::serialize(events) : "[]"};
  };
  const auto lines_of = [&](const std::vector<std::string>& words) {
    EXPECT_EQ(desk.run(words), 0) << desk.err;
    return std::ranges::count(desk.out, '\n');
  };
  EXPECT_EQ(lines_of({"events"}), 200);
  EXPECT_THAT(desk.out, testing::AllOf(HasSubstr("n300"), Not(HasSubstr("n100"))));
  EXPECT_THAT(desk.err, HasSubstr("100 earlier events are not shown"));
  EXPECT_EQ(lines_of({"events", "--all"}), 300);
  EXPECT_EQ(lines_of({"events", "--since", "1h"}), 300);
  EXPECT_EQ(lines_of({"events", "--json"}), 300);
}

}  // namespace
}  // namespace matriarch::ctl
