#include "ctl/showing/event_text.hpp"

#include "unit/document.hpp"

namespace matriarch::ctl {
namespace {

MemberEvent event_at(const std::string& time, const char* member, const std::string& kind, const char* details = "{}") {
  return {"2030-03-04T" + time + "Z", member, kind, 1, boost::json::parse(details).as_object()};
}

// Of b's promotion in place of a, at three o'clock.
std::string cause_among(std::vector<MemberEvent> events, const char* because = "no leader") {
  events.push_back(event_at("03:00:00", "b", "promoted"));
  events.back().details = {{"replaces", "a"}, {"because", because}};
  std::ranges::sort(events, {}, &MemberEvent::at);
  put_into_words(events);
  return std::ranges::find(events, "b", &MemberEvent::member)->details.at("cause").as_string().c_str();
}

TEST(EventText, EveryKindThatIsRecordedHasASentence) {
  std::istringstream lines(document::sources_of(""));
  std::vector<MemberEvent> events;
  for (std::string line; std::getline(lines, line);) {
    if (!line.contains("vent(\"") && !line.contains("vent{\"")) continue;
    for (const auto& kind : document::matches_in(line, R"x((?:[.>]event\(|RecordEvent\{)"(\w+)")x"))
      events.push_back(event_at("03:00:00", "a", kind));
  }
  ASSERT_GT(events.size(), 30U);
  put_into_words(events);
  for (const auto& event : events) EXPECT_NE(event.text, "reports " + event.kind);
}

TEST(EventText, AKindOfALaterVersionShowsItsDetailsOnOneLine) {
  std::vector events{event_at("03:00:00", "a", "novel", R"({"x": "1\n{kind}]"})")};
  put_into_words(events);
  EXPECT_EQ(events[0].text, "reports novel: x=1\\n{kind}]");
}

TEST(EventText, APrimaryThatFindsItsLeaseAfterABootHasACauseToo) {
  std::vector events{event_at("03:00:00", "a", "promoted")};
  put_into_words(events);
  EXPECT_EQ(events[0].text, "became primary: the cluster had no primary");
}

TEST(EventText, TheCauseIsOfThisChangeThoughClocksDiffer) {
  const char* crash = R"({"cause": "it crashed"})";
  for (const char* time : {"02:59:59", "03:00:02"}) {
    EXPECT_EQ(cause_among({event_at(time, "a", "stepping_down", crash)}), "a stepped down because it crashed");
    EXPECT_EQ(cause_among({event_at(time, "a", "handover_requested", R"({"by": "anna"})")}, "switchover"),
              "switchover by anna");
  }
  EXPECT_EQ(cause_among({event_at("01:00:00", "a", "stepping_down", crash), event_at("01:00:09", "a", "leading")}),
            "the host of a became unreachable");
  EXPECT_EQ(cause_among({event_at("03:00:02", "a", "stepping_down", R"({"cause": "b leads", "fenced": true})")}),
            "the host of a became unreachable");
  EXPECT_EQ(cause_among({event_at("01:00:00", "a", "handover_requested", R"({"by": "anna"})")}, "failover"),
            "manual failover");
  EXPECT_EQ(cause_among({event_at("01:00:00", "a", "handover_requested",
                                  R"({"by": "anna", "scheduled_at": "2030-03-04T04:00:00+01:00"})")},
                        "switchover"),
            "switchover by anna");
}

}  // namespace
}  // namespace matriarch::ctl
