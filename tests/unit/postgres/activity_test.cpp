// Who blocks whom, and what is said of it. tests/cluster/monitoring/test_top.py has the queries behind it.
#include <gmock/gmock.h>
#include <rapidcheck/gtest.h>

#include <algorithm>

#include "model/json_text.hpp"
#include "postgres/activity/digest.hpp"

namespace matriarch::postgres {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

struct LockQueues : testing::Test {
  model::SessionActivity& holds(SessionKey key, const char* state, std::int64_t seconds = 60) {
    return seen.all[key] = {.pid = static_cast<int>(key),
                            .began_at = "T",
                            .user = "ann",
                            .state = state,
                            .state_seconds = seconds,
                            .transaction_seconds = seconds};
  }
  void waits(SessionKey key, std::vector<SessionKey> blockers, model::LockWait lock) {
    holds(key, "active", lock.seconds).lock = std::move(lock);
    seen.blockers[key] = std::move(blockers);
  }
  void alter_and_reader_wait_for(std::vector<SessionKey> roots, std::int64_t seconds = 20) {
    waits(100, std::move(roots), {"relation", "AccessExclusiveLock", seconds});
    waits(101, {100}, {"relation", "AccessShareLock", seconds});
  }
  model::LockQueue queue() const { return lock_queues_in(seen).at(0); }
  ProbeFindings findings() const { return judge_sessions(seen, {10s, 2h}).findings["lock_queue"]; }

  SeenSessions seen;
};

TEST_F(LockQueues, AllIdleRootsAreEndedTogether) {
  holds(1, "idle in transaction", 30);
  holds(2, "idle in transaction", 90);
  alter_and_reader_wait_for({1, 2});
  EXPECT_THAT(queue().to_end, ElementsAre("2@T", "1@T"));
  EXPECT_THAT(queue().next.action,
              HasSubstr("(pid = 2 AND xact_start = 'T' OR pid = 1 AND xact_start = 'T') AND wait"));
  EXPECT_THAT(findings().at(0).says, testing::EndsWith("idle in transaction for 1 min, and by 1 more"));
}

TEST_F(LockQueues, BehindManyRootsOrOneOfTheServersOwnTheWaitingStatementIsEnded) {
  for (SessionKey key = 1; key <= 6; ++key) holds(key, "idle in transaction");
  alter_and_reader_wait_for({1, 2, 3, 4, 5, 6});
  EXPECT_THAT(queue().to_end, ElementsAre("100@T"));
  holds(1, "active").kind = model::SessionActivity::Kind::kServer;
  alter_and_reader_wait_for({1});
  EXPECT_THAT(queue().to_end, ElementsAre("100@T"));
}

TEST_F(LockQueues, ForARowOnlyTheRootsEndHelps) {
  holds(1, "active");
  waits(2, {1}, {"transactionid", "ShareLock", 20});
  waits(3, {2}, {"tuple", "ExclusiveLock", 20});
  EXPECT_THAT(queue().to_end, ElementsAre("1@T"));
}

TEST_F(LockQueues, ShortWaitsAreAFindingOnlyBehindAnIdleRoot) {
  alter_and_reader_wait_for({1}, 9);
  holds(1, "active");
  EXPECT_THAT(findings(), IsEmpty());
  holds(1, "idle in transaction");
  EXPECT_EQ(findings().size(), 1U);
  EXPECT_THAT(judge_sessions(seen, {0s, 0s}).findings, IsEmpty());
  seen.blockers.erase(101);
  EXPECT_THAT(findings(), IsEmpty()) << "one waiter is no queue";
}

TEST_F(LockQueues, ABusyServerIsNotAskedForItsLocks) {
  EXPECT_FALSE(may_have_findings({.oldest_transaction_seconds = 9, .waiting_for_locks = 500}, {10s, 2h}));
  EXPECT_FALSE(may_have_findings({.oldest_transaction_seconds = 7199, .waiting_for_locks = 1}, {10s, 2h}));
  EXPECT_TRUE(may_have_findings({.oldest_transaction_seconds = 7200}, {10s, 2h}));
}

// Any graph, with circles and with blockers that were not seen; any bytes in the texts.
RC_GTEST_FIXTURE_PROP(LockQueues, EveryWaiterIsCountedOnceAndTheDocumentIsBounded, ()) {
  const SessionKey count = *rc::gen::inRange<SessionKey>(2, 200);
  for (SessionKey key = 1; key < count; ++key) {
    auto blockers = *rc::gen::resize(2, rc::gen::container<std::vector<SessionKey>>(
                                            rc::gen::resize(100, rc::gen::inRange<SessionKey>(1, count + 1))));
    std::erase(blockers, key);
    if (blockers.empty())
      holds(key, "idle in transaction").wait_event = *rc::gen::element<std::string>("ClientRead", "SyncRep");
    else
      waits(key, blockers, {"relation", "AccessExclusiveLock", *rc::gen::inRange(0, 100)});
    seen.all[key].query = seen.all[key].application = *rc::gen::resize(8, rc::gen::arbitrary<std::string>());
  }
  std::int64_t waiting = 0;
  for (const model::LockQueue& one : lock_queues_in(seen)) {
    waiting += one.waiting;
    RC_ASSERT(one.sessions.size() <= 25U && one.sessions.front().depth == 0 && !one.next.action.empty());
    for (std::size_t i = 1; i < one.sessions.size(); ++i)
      RC_ASSERT(one.sessions[i].depth <= one.sessions[i - 1].depth + 1);
    for (const auto& [key, session] : seen.all)
      RC_ASSERT(!session.awaits_standby() || !std::ranges::contains(one.to_end, session.id()));
  }
  RC_ASSERT(waiting == std::ssize(seen.blockers));
  const model::Activity activity = activity_of(seen, {});
  RC_ASSERT(model::read_json(boost::json::serialize(model::encode(activity))).has_value());
  RC_ASSERT(!boost::json::serialize(model::encode(public_part_of(activity))).contains(R"("query":)"));
}

}  // namespace
}  // namespace matriarch::postgres
