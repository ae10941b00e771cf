#include <gmock/gmock.h>

#include "operations/steps/table/history.hpp"

namespace matriarch::operations::one_table {
namespace {

using testing::ElementsAre;

// The table 16384 of the database 5 lives, and has the file 16500 today.
class TableHistory : public testing::Test {
 protected:
  void record(std::string_view manager, std::uint32_t xid, std::string_view said) {
    history_.take(fmt::format("rmgr: {} len (rec/tot): 1/1, tx: {}, lsn: {}, prev 0/0, desc: {}", manager, xid,
                              model::Lsn{lsn_ += 8}, said),
                  {UINT64_MAX});
  }
  void make_file(std::uint32_t xid, std::string_view path, Oid locked = 16384) {
    record("Standby", xid, fmt::format("LOCK xid {} db 5 rel {} ", xid, locked));
    record("Storage", xid, fmt::format("CREATE {}", path));
  }
  void commit(std::uint32_t xid, std::string_view details = "") {
    record("Transaction", xid, fmt::format("COMMIT 2030-05-29 12:32:00.123456 UTC{}", details));
  }
  void delete_rows(std::uint32_t xid, std::uint64_t count) {
    while (count-- > 0) record("Heap", xid, "DELETE off 1, blkref #0: rel 1663/5/16500 blk 0");
  }
  std::vector<Mishap> mishaps() const { return history_.namesakes().at(0).mishaps; }

  std::uint64_t lsn_ = 0x1000;
  History history_{{{.oid = 5, .name = "shop", .tables = {{16384, "shop.public.orders", {{16384, {5, 16500}}}}}}},
                   {[](model::Lsn) { return std::string(); }, [](const DatabaseToday&, Oid) { return true; }}};
};

TEST_F(TableHistory, AMoveToAnotherTablespaceIsNoTruncation) {
  make_file(7, "pg_tblspc/16390/PG_15_202209061/5/16500");
  commit(7, "; rels: base/5/16384; inval msgs: relcache 16384");
  EXPECT_THAT(mishaps(), testing::IsEmpty());
}

TEST_F(TableHistory, NeitherIsAReindexBeforeARewrite) {
  make_file(7, "base/5/16450", 16387);
  commit(7, "; rels: base/5/16387; inval msgs: relcache 16387 relcache 16384");
  make_file(8, "base/5/16500");
  commit(8, "; rels: base/5/16384 base/5/16450; inval msgs: relcache 16500 relcache 16384");
  EXPECT_THAT(mishaps(), testing::IsEmpty());
}

TEST_F(TableHistory, ATruncationThatBeganBeforeABackupIsFoundWithTheEarlierSpan) {
  lsn_ = 0x9000;
  commit(7, "; rels: base/5/16384; inval msgs: relcache 16384");
  lsn_ = 0x1000;
  make_file(7, "base/5/16500");
  EXPECT_THAT(mishaps(), ElementsAre(testing::AllOf(testing::Field(&Mishap::kind, MishapKind::kTruncated),
                                                    testing::Field(&Mishap::commit, model::Lsn{0x9008}))));
}

TEST_F(TableHistory, SubtransactionsCountUnlessTheyWereRolledBack) {
  delete_rows(7, 1);
  delete_rows(8, 2);
  delete_rows(9, 4);
  record("Transaction", 9, "ABORT 2030-05-29 12:32:00.123456 UTC");
  commit(7, "; subxacts: 8");
  EXPECT_THAT(mishaps(), ElementsAre(testing::Field(&Mishap::deleted, 3U)));
}

TEST_F(TableHistory, OneLargeTransactionIsNotCrowdedOutByManySmallOnes) {
  delete_rows(7, 500);
  commit(7);
  for (std::uint32_t xid = 8; xid < 100; ++xid) {
    delete_rows(xid, 1);
    commit(xid);
  }
  EXPECT_THAT(mishaps(), testing::SizeIs(10));
  EXPECT_EQ(mishaps().back().deleted, 500U);
}

}  // namespace
}  // namespace matriarch::operations::one_table
