#include "model/public_events.hpp"

#include <gmock/gmock.h>

#include "model/event_book.hpp"

namespace matriarch::model {
namespace {

TEST(PublicEvents, ASecretThatAnEarlierReleaseRecordedIsMaskedWhenItIsRead) {
  const auto events = read_event_lines(
      R"json({"id": 1, "at": "2030-03-04T10:00:00+00:00", "kind": "config_changed", "details": {)json"
      R"json("postgresql.parameters.app.key": "(none) -> Sesame", "postgresql.parameters.app.hmac": "a -> b -> c",)json"
      R"json("postgresql.parameters.work_mem": "4MB -> 8MB"}})json"
      "\n");
  ASSERT_EQ(events.size(), 1U);
  EXPECT_EQ(events[0].details, (boost::json::object{{"postgresql.parameters.app.key", "(none) -> ***"},
                                                    {"postgresql.parameters.app.hmac", "*** -> ***"},
                                                    {"postgresql.parameters.work_mem", "4MB -> 8MB"}}));
}

TEST(PublicEvents, NameNoUserOrApplicationOfASession) {
  const RecordedEvent events[] = {
      {.kind = "sessions_ended", .details = {{"sessions", "user anna (pid 7)"}, {"reason", "a stop"}}},
      {.kind = "api_request", .details = {{"request", "POST /matriarch/activity/end"}, {"answer", "user anna"}}}};
  for (const RecordedEvent& event : events) {
    const boost::json::object shown = public_part_of(event).details;
    EXPECT_THAT(boost::json::serialize(shown), testing::Not(testing::HasSubstr("anna")));
    EXPECT_TRUE(shown.contains(kWithheld));
  }
}

}  // namespace
}  // namespace matriarch::model
