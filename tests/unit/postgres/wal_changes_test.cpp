#include "postgres/formats/wal_changes.hpp"

#include <gmock/gmock.h>
#include <rapidcheck/gtest.h>

#include <bit>
#include <cstring>

namespace matriarch::postgres {
namespace {

using testing::ElementsAre;

std::string line_of_waldump(std::string_view manager, std::uint32_t xid, std::string_view description) {
  return fmt::format("rmgr: {:11} len (rec/tot):     54/    54, tx: {:10}, lsn: 0/03000148, prev 0/03000100, desc: {}",
                     manager, xid, description);
}

template <typename What>
What change_in(std::string_view manager, std::string_view description) {
  return std::get<What>(parse_wal_change(line_of_waldump(manager, 731, description)).value().what);
}

std::string bytes_of_words(std::initializer_list<std::uint32_t> words) {
  std::string bytes(words.size() * sizeof(std::uint32_t), '\0');
  std::memcpy(bytes.data(), words.begin(), bytes.size());
  return bytes;
}

// As in PostgreSQL's common/hashfn.h.
std::uint32_t murmur_hash(std::uint32_t word) {
  word = (word ^ (word >> 16U)) * 0x85EBCA6BU;
  word = (word ^ (word >> 13U)) * 0xC2B2AE35U;
  return word ^ (word >> 16U);
}

TEST(WalChanges, RowsAreReadInTheWordsOfOldAndNewVersions) {
  for (const char* said : {"DELETE off 1 flags 0x00 KEYS_UPDATED , blkref #0: rel 1663/5/16384 blk 0 FPW",
                           "DELETE xmax: 731, off: 1, infobits: [KEYS_UPDATED], blkref #0: rel 1663/5/16384 blk 0"}) {
    EXPECT_EQ(change_in<RowChanged>("Heap", said).file, (RelationFile{5, 16384}));
    EXPECT_TRUE(change_in<RowChanged>("Heap", said).is_deleted);
  }
  EXPECT_FALSE(change_in<RowChanged>("Heap", "UPDATE+INIT off 1, blkref #0: rel 1663/5/16384 blk 9").is_deleted);
  EXPECT_FALSE(parse_wal_change(line_of_waldump("Heap", 731, "LOCK xmax: 731, blkref #0: rel 1663/5/16384 blk 0")));
}

TEST(WalChanges, OnlyTheMainForkIsAFile) {
  EXPECT_EQ(change_in<FileMade>("Storage", "CREATE pg_tblspc/16390/PG_15_202209061/5/16391").made,
            (PlacedFile{{5, 16391}, 16390}));
  EXPECT_FALSE(parse_wal_change(line_of_waldump("Storage", 731, "CREATE base/5/16391_init")));
}

TEST(WalChanges, APreparedTransactionAndALockNameTheirOwnXid) {
  const auto commit = parse_wal_change(
      line_of_waldump("Transaction", 0,
                      "COMMIT_PREPARED 740: 2030-05-29 12:32:00.123456 UTC; rels: base/5/16384; dropped stats: 2/5/9"));
  EXPECT_EQ(commit.value().xid, 740U);
  EXPECT_THAT(std::get<TransactionEnded>(commit.value().what).dropped, ElementsAre(PlacedFile{{5, 16384}}));
  EXPECT_EQ(parse_wal_change(line_of_waldump("Standby", 0, "LOCK xid 741 db 5 rel 16384 ")).value().xid, 741U);
}

RC_GTEST_PROP(WalChanges, ACommitIsReadAsItWasPrinted,
              (std::uint32_t xid, const std::vector<std::uint32_t>& files, const std::vector<std::uint32_t>& children,
               const std::vector<std::uint32_t>& relations)) {
  std::string said = "COMMIT 2030-05-29 12:32:00.123456 UTC; rels:";
  std::vector<PlacedFile> dropped;
  for (const std::uint32_t file : files) {
    said += fmt::format(" base/5/{}", file);
    dropped.push_back({{5, file}});
  }
  said += "; subxacts:";
  for (const std::uint32_t child : children) said += fmt::format(" {}", child);
  said += "; inval msgs: catcache 55";
  for (const std::uint32_t relation : relations) said += fmt::format(" snapshot 2608 relcache {}", relation);
  const WalChange change = parse_wal_change(line_of_waldump("Transaction", xid, said + "; sync")).value();
  const auto& ended = std::get<TransactionEnded>(change.what);
  RC_ASSERT(change.xid == xid && ended.is_committed && ended.dropped == dropped);
  RC_ASSERT(ended.subtransactions == children && ended.relations == relations);
}

RC_GTEST_PROP(WalChanges, TheTableAndItsSchemaAreFoundAtAnyPlaceInTheRecord,
              (const std::string& before, std::uint32_t table, std::uint32_t schema, std::uint32_t name)) {
  const std::string record = before + bytes_of_words({55, 16400, murmur_hash(table), 0, 54, 16400,
                                                      name ^ std::rotl(murmur_hash(schema), 8), 0});
  RC_ASSERT(std::ranges::any_of(catalog_rows_in(record, 16400), [&](const CatalogRow& row) {
    return row.oid == table && schema_if_named(row, name) == schema;
  }));
  RC_ASSERT(catalog_rows_in(record, 16401).empty());
}

RC_GTEST_PROP(WalChanges, ARecordIsPutTogetherAcrossPagesAndFiles, (const std::string& data)) {
  constexpr std::uint32_t kPage = 64, kFile = 128;
  const std::string record = bytes_of_words({static_cast<std::uint32_t>(data.size() + 4)}) + data;
  const auto start = *rc::gen::element<std::size_t>(40, 56, 88, 120);
  const std::string header_of_file = bytes_of_words({1, 2, 3, 4, 5, 6, 7, 8, kFile, kPage});
  std::string wal = header_of_file + std::string(start - header_of_file.size(), '-');
  for (const char byte : record) {
    if (wal.size() % kPage == 0) wal += wal.size() % kFile == 0 ? header_of_file : std::string(24, '=');
    wal += byte;
  }
  const ReadWal read = [&](model::Lsn from, std::size_t size) {
    return wal.substr(std::min<std::size_t>(from.value, wal.size()), size);
  };
  RC_ASSERT(wal_record_at({start}, kFile, read) == record);
  wal.resize(*rc::gen::inRange<std::size_t>(0, wal.size()));
  RC_ASSERT(record.starts_with(wal_record_at({start}, kFile, read)));
}

}  // namespace
}  // namespace matriarch::postgres
