#include "model/fitness.hpp"

#include <gmock/gmock.h>

#include "model/member_state.hpp"

namespace matriarch::model {
namespace {

using enum TroubleKind;
using ::testing::ElementsAre;
using ::testing::Field;

const Troubles kSeveral{{kEnded, "FATAL: no"}, {kNoInodes, "no inodes"}, {kTablespaceMissing, "it is missing"}};

auto is_of(TroubleKind kind) {
  return Field(&Trouble::kind, kind);
}

MemberState told_by(const MemberState& state, bool with_status) {
  boost::json::object patroni, status;
  write_into_patroni(state, patroni);
  if (with_status) write_into_status(state, status);
  return read_member_state(patroni, status);
}

TEST(Troubles, AWatcherReplacesOnlyItsOwn) {
  Troubles troubles = kSeveral;
  replace_troubles(troubles, Topic::kDisks, {{kDiskFull, "full"}, {kDiskFails, ""}});
  EXPECT_THAT(troubles, ElementsAre(is_of(kEnded), is_of(kDiskFull)));
}

TEST(Fitness, IsThatOfTheWorstTrouble) {
  EXPECT_EQ(fitness_of(Troubles()), Fitness::kFit);
  EXPECT_EQ(fitness_of(kSeveral), Fitness::kUnfit);
  EXPECT_THAT(handicaps_of(kSeveral), ElementsAre(is_of(kNoInodes), is_of(kTablespaceMissing)));
}

TEST(Fitness, ADatabaseThatAllLackSpeaksAgainstNobodyButAFullDiskDoes) {
  const Troubles both{{kDiskFull, "full"}, {kDatabaseClosed, "no locale"}};
  EXPECT_THAT(handicaps_of(both, bearable_of(both)), ElementsAre(is_of(kDiskFull)));
}

TEST(Troubles, CrossTheWireWithTheirKinds) {
  EXPECT_EQ(told_by({.troubles = kSeveral}, true).troubles, kSeveral);
  EXPECT_EQ(told_by({.troubles = kSeveral}, false).troubles, handicaps_of(kSeveral));
}

TEST(Troubles, AnEarlierVersionStillLearnsWhoShouldNotLead) {
  boost::json::object patroni;
  write_into_patroni({.troubles = kSeveral}, patroni);
  EXPECT_EQ(patroni.at("matriarch").at("disk_trouble"), "no inodes; it is missing");
}

TEST(Troubles, WithoutAKnownKindTheirWordsDecideNothing) {
  for (const char* more : {"", R"(, "troubles": [{"kind": "of_a_later_version", "says": "the rewind failed"}])"}) {
    const auto status = boost::json::parse(
        std::string(R"({"postgres": {"complaint": "the rewind failed", "disk_trouble": "the tablespace x")") + more +
        "}}");
    const Troubles read = read_member_state({}, status.as_object()).troubles;
    EXPECT_THAT(read, ElementsAre(is_of(kUnknown), is_of(kDiskUnknown)));
    EXPECT_EQ(fitness_of(read), Fitness::kImpaired);
  }
}

}  // namespace
}  // namespace matriarch::model
