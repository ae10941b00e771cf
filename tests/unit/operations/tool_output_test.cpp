#include <gmock/gmock.h>

#include <boost/algorithm/string/replace.hpp>
#include <random>

#include "model/timestamp.hpp"
#include "operations/steps/backup/archived_wal.hpp"
#include "operations/steps/backup/pgbackrest_output.hpp"

namespace matriarch::operations {
namespace {

constexpr std::string_view kInfo =
    R"([{"backup":[{"annotation":{"matriarch-members":"https://a:8008/patroni https://b"},
"archive":{"start":"000000010000000000000002"},"database":{"id":1},"error":true,"info":{"size":22992374},"label":"1F",
"lsn":{"start":"0/2000028","stop":"0/2000100"},"reference":null,"timestamp":{"stop":1798508723},"type":"full"}],
"db":[{"id":1,"system-id":7724536130673686324,"version":"15"},{"id":2,"system-id":9,"version":"17"}],"repo":[{"status":{"code":0}}]}])";
constexpr std::string_view kListing =
    R"({".":{"type":"path"},"00000002.history":{"size":42},"00000003.history":{"size":0},
"0000000100000000/000000010000000000000002-61.lz4":{"size":7},"0000000100000000/000000010000000000000003-f2.lz4":{"size":0},
"0000000100000000/000000010000000000000002.00000028.backup":{"size":3},"0000000100000000/000000010000000000000004.partial-6b.lz4":{"size":7},
"0000000100000000/000000010000000000000005-a6.lz4.pgbackrest.tmp":{"size":7}})";
constexpr std::string_view kRecord =
    "rmgr: Transaction len (rec/tot): 34/ 34, tx: 731, lsn: 0/03000148, prev 0/03000100, desc: ";

TEST(ToolOutput, InfoTellsSystemsAndDamage) {
  const Stanza stanza = parse_info("P00   WARN: an invalid option\n" + std::string(kInfo));
  EXPECT_EQ(stanza.systems.at(1).directory, "17-2");
  EXPECT_EQ(stanza.backups.at(0).system_id, "7724536130673686324");
  EXPECT_EQ(stanza.backups.at(0).flaw(), "it has corrupt pages");
  EXPECT_EQ(stanza.backups.at(0).members.size(), 2U);
  EXPECT_THAT(
      failure_of([] { parse_info(R"([{"repo":[{"status":{"code":99,"message":"[CryptoError] unable to load"}}]}])"); }),
      testing::HasSubstr("passphrase"));
}

TEST(ToolOutput, OnlyWholeFilesCountAsArchived) {
  Contents contents;
  add_archive(parse_listing(kListing), "archive", contents);
  EXPECT_THAT(contents.wal_files, testing::ElementsAre("000000010000000000000002"));
  EXPECT_THAT(contents.timelines(), testing::ElementsAre(model::Timeline{1}, model::Timeline{2}));
  EXPECT_EQ(contents.highest_number(), model::Timeline{3});
}

TEST(ToolOutput, AFingerprintChangesWithAnyNameSizeOrTimeOfABackupsFiles) {
  const std::string all = R"({".":{"type":"path"},"backup.info":{"size":1,"time":1},"1F":{"type":"path"},
"1F/backup.manifest":{"size":20,"time":30},"1F/bundle/4":{"size":50,"time":60},"1F_2D/bundle/1":{"size":7,"time":8}})";
  const Fingerprint full = parse_fingerprints(all).at("1F");
  EXPECT_EQ(full.files, 2U);
  constexpr std::string_view kAlone = R"({"backup.manifest":{"size":20,"time":30},"bundle/4":{"size":50,"time":60}})";
  EXPECT_EQ(parse_fingerprints(kAlone, "1F/").at("1F"), full);
  for (const char* part : {"20", "30", "4", "50", "60"}) {
    const auto changed = parse_fingerprints(boost::replace_first_copy(all, part, "9"));
    EXPECT_NE(changed.at("1F"), full) << part;
    EXPECT_EQ(changed.at("1F_2D"), parse_fingerprints(all).at("1F_2D")) << part;
  }
}

TEST(ToolOutput, HelpTellsWhatIsConfiguredInBothForms) {
  EXPECT_EQ(parse_configured("Text.\n\ncurrent: 10\n\ndeprecated name: x\n").at(1), "10");
  EXPECT_EQ(parse_configured("current:\n  repo1: 10\n  repo2: 3\n\ndefault:\n  repo1: 7\n").at(1), "10");
  EXPECT_TRUE(parse_configured("default: count\n").empty());
}

TEST(ToolOutput, CommitsAndRestorePointsAreFoundInWal) {
  const auto mark = [](const char* said, Mark::Kind kind) { return parse_mark(std::string(kRecord) + said, kind); };
  const auto time = model::parse_timestamp("2030-05-29 12:32:00.000456Z");
  EXPECT_EQ(mark("COMMIT 2030-05-29 12:32:00.000456 UTC; rels: base/5/1", Mark::Kind::kCommit)->time, time);
  EXPECT_EQ(mark("COMMIT_PREPARED 730: 2030-05-29 12:32:00.000456 UTC", Mark::Kind::kCommit)->time, time);
  EXPECT_FALSE(mark("ABORT 2030-05-29 12:32:00.000456 UTC", Mark::Kind::kCommit));
  EXPECT_EQ(mark("RESTORE_POINT before 7", Mark::Kind::kRestorePoint)->name, "before 7");
  EXPECT_THROW(mark("COMMIT 29.05.2030", Mark::Kind::kCommit), Failure);
}

TEST(ToolOutput, ANewTablespaceHasItsPath) {
  const auto line =
      boost::replace_all_copy(std::string(kRecord), "Transaction", "Tablespace ") + R"(CREATE 16384 "/srv/a "b"")";
  EXPECT_EQ(parse_mark(line, Mark::Kind::kNewTablespace).value_or(Mark()).name, R"(/srv/a "b")");
}

constexpr std::string_view kManifest = R"([backup:target]
pg_tblspc/16384={"path":"/srv/fast","tablespace-id":"16384","type":"link"}
[target:file]
pg_data/small={"bni":1,"bno":40,"repo-size":60,"size":8192}
pg_data/a=b={"size":9000000}
pg_data/empty={"size":0}
pg_data/older={"bni":2,"reference":"1F","size":5}
[backrest]
backrest-checksum="0")";

TEST(ToolOutput, ABackupNeedsAllThatItsManifestNames) {
  const Manifest manifest = parse_manifest(kManifest).value_or(Manifest());
  EXPECT_THAT(manifest.tablespaces, testing::ElementsAre("/srv/fast"));
  EXPECT_EQ(what_lacks(manifest, {{"bundle/1", 100}, {"pg_data/a=b.lz4", 7}}), "");
  EXPECT_EQ(what_lacks(manifest, {{"bundle/1", 99}, {"pg_data/a=b.lz4", 7}}), "bundle 1");
  EXPECT_EQ(what_lacks(manifest, {{"bundle/1", 100}, {"pg_data/a=b.lz4", 0}}), "file pg_data/a=b");
  EXPECT_FALSE(parse_manifest(kManifest.substr(0, 200)));
  for (unsigned seed = 0; seed < 3000; ++seed) {
    std::mt19937 random(seed);
    std::string text(kManifest);
    text.replace(random() % text.size(), random() % 4, random() % 3, "\"{}[]:,=0\n"[random() % 10]);
    const Manifest damaged = parse_manifest(text).value_or(Manifest());
    ASSERT_EQ(what_lacks(damaged, {damaged.files.begin(), damaged.files.end()}), "") << seed;
  }
}

// What is not refused names no file that the text lacks.
TEST(ToolOutput, DamagedTextIsReadOrRefused) {
  for (unsigned seed = 0; seed < 3000; ++seed) {
    std::mt19937 random(seed);
    std::string text(seed % 2 == 0 ? kInfo : kListing);
    text.replace(random() % text.size(), random() % 4, random() % 3, "\"{}[]:,-0F/."[random() % 12]);
    Contents contents;
    failure_of([&] { contents.backups = parse_info(text).backups; });
    failure_of([&] { add_archive(parse_listing(text), "archive", contents); });
    failure_of([&] {
      for (const auto& [name, one] : parse_fingerprints(text)) EXPECT_THAT(text, testing::HasSubstr(name)) << seed;
    });
    for (const std::string& file : contents.wal_files) ASSERT_THAT(text, testing::HasSubstr(file)) << seed;
    for (const Backup& backup : contents.backups) ASSERT_THAT(text, testing::HasSubstr(backup.label)) << seed;
  }
}

}  // namespace
}  // namespace matriarch::operations
