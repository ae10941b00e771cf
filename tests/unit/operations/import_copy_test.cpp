#include <gmock/gmock.h>

#include <atomic>
#include <latch>

#include "operations/steps/import/copy_plan.hpp"
#include "operations/steps/import/work_pool.hpp"

namespace matriarch::operations::importing {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

TableToCopy table_of(std::uint64_t megabytes) {
  return {.name = "public.t", .columns = "a, b", .bytes = megabytes << 20U, .heap_bytes = megabytes << 20U};
}

TEST(CopyPlan, ASmallTableKeepsItsFileAndItsIndexes) {
  const CopyPlan plan = plan_copy(table_of(0), 4, 150000);
  EXPECT_EQ(plan.preparation, "");
  EXPECT_THAT(plan.readings, ElementsAre("COPY public.t (a, b) TO STDOUT (FORMAT text)"));
  EXPECT_EQ(plan.writing, "COPY public.t (a, b) FROM STDIN (FORMAT text, FREEZE false)");
}

TEST(CopyPlan, OnlyWhatIsTruncatedInTheSameTransactionIsFrozen) {
  EXPECT_THAT(plan_copy(table_of(100), 4, 150000).writing, HasSubstr("FREEZE true"));
  EXPECT_THAT(plan_copy(table_of(1000), 4, 150000).writing, HasSubstr("FREEZE false"));
  TableToCopy referenced = table_of(100);
  referenced.is_referenced = true;
  EXPECT_THAT(plan_copy(referenced, 4, 150000).writing, HasSubstr("FREEZE false"));
  EXPECT_THAT(plan_copy(referenced, 4, 150000).preparation, Not(HasSubstr("TRUNCATE")));
}

TEST(CopyPlan, RemainsAreAlwaysRemoved) {
  for (const std::uint64_t megabytes : {0U, 100U, 1000U}) {
    for (const bool is_referenced : {false, true}) {
      TableToCopy table = table_of(megabytes);
      table.has_remains = true;
      table.is_referenced = is_referenced;
      EXPECT_THAT(plan_copy(table, 4, 150000).preparation,
                  HasSubstr(is_referenced ? "DELETE FROM ONLY public.t" : "TRUNCATE ONLY public.t"));
    }
  }
}

TEST(CopyPlan, PartsLeaveNoGapAndTheLastHasNoEnd) {
  EXPECT_THAT(
      plan_copy(table_of(3072), 3, 140000).readings,
      ElementsAre(HasSubstr("ctid >= '(0,0)' AND ctid < '(131072,0)')"),
                  HasSubstr("ctid >= '(131072,0)' AND ctid < '(262144,0)')"), HasSubstr("ctid >= '(262144,0)')")));
  EXPECT_EQ(plan_copy(table_of(3072), 3, 130000).readings.size(), 1U);
  EXPECT_EQ(plan_copy(table_of(3072), 1, 140000).readings.size(), 1U);
}

TEST(WorkPool, WhatAJobBringsComesFirst) {
  WorkPool pool;
  std::string done;
  const auto note = [&](char name) -> WorkPool::Job { return [&done, name](std::size_t) { done += name; }; };
  pool.put_first({[&](std::size_t) { pool.put_first({note('a'), note('b')}); }, note('c')});
  pool.run(1);
  EXPECT_EQ(done, "abc");
}

TEST(WorkPool, AFailureInterruptsTheOthersAndIsTheOneThatIsThrown) {
  WorkPool pool;
  std::latch has_begun(1);
  std::atomic<bool> is_interrupted = false, has_gone_on = false;
  pool.put_first({[&](std::size_t) {
                    has_begun.count_down();
                    is_interrupted.wait(false);
                    throw std::logic_error("interrupted");
                  },
                  [&](std::size_t) {
                    has_begun.wait();
                    throw std::range_error("the cause");
                  },
                  [&](std::size_t) { has_gone_on = true; }});
  const auto interrupt = [&] {
    is_interrupted = true;
    is_interrupted.notify_all();
  };
  EXPECT_THROW(pool.run(2, {}, interrupt), std::range_error);
  EXPECT_FALSE(has_gone_on);
}

}  // namespace
}  // namespace matriarch::operations::importing
