#include <gmock/gmock.h>

#include "postgres/formats/archive_command.hpp"
#include "postgres/formats/control_data.hpp"
#include "postgres/formats/divergence.hpp"
#include "postgres/formats/history_file.hpp"
#include "postgres/formats/postmaster_file.hpp"
#include "postgres/formats/text.hpp"
#include "postgres/formats/tool_options.hpp"
#include "postgres/formats/version.hpp"
#include "postgres/formats/waldump.hpp"
#include "postgres/process/backends.hpp"
#include "postgres/repair/rewind.hpp"

namespace matriarch::postgres {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Pair;

constexpr const char* kControl =
    "pg_control version number:            1300\n"
    "Database system identifier:           7301234567890123456\n"
    "Database cluster state:               shut down\n"
    "pg_control last modified:             Thu 01 Jan 2026 10:00:00 AM UTC\n"
    "Latest checkpoint location:           0/1511B00\n"
    "Latest checkpoint's REDO WAL file:    000000020000000000000001\n"
    "Latest checkpoint's TimeLineID:       2\n"
    "Minimum recovery ending location:     0/0\n"
    "Min recovery ending loc's timeline:   0\n"
    "wal_log_hints setting:                on\n"
    "max_connections setting:              100\n"
    "max_prepared_xacts setting:           5\n"
    "Data page checksum version:           0\n";

TEST(ControlData, IsReadFieldByField) {
  const auto data = parse_control_data(kControl);
  ASSERT_TRUE(data);
  EXPECT_EQ(data->system_id.text, "7301234567890123456");
  EXPECT_TRUE(data->was_cleanly_shut_down());
  EXPECT_EQ(data->checkpoint_lsn.value, 0x1511B00u);
  EXPECT_EQ(data->checkpoint_timeline.value, 2u);
  EXPECT_EQ(data->checkpoint_redo_wal_file, "000000020000000000000001");
  EXPECT_FALSE(data->min_recovery_lsn.known());
  EXPECT_TRUE(data->wal_log_hints);
  EXPECT_FALSE(data->data_checksums);
  EXPECT_EQ(data->settings.at("max_prepared_xacts"), "5");
}

TEST(ControlData, WhatIsNotControlDataIsNothing) {
  EXPECT_FALSE(parse_control_data(""));
  EXPECT_FALSE(parse_control_data("pg_controldata: error: could not open file \"/x/global/pg_control\" for reading: No such file or directory"));
  EXPECT_FALSE(parse_control_data("Database system identifier: 12\nDatabase cluster state: shut down\n"));
}

TEST(Waldump, ReadsOneRecord) {
  const auto record = parse_wal_record(
      "rmgr: XLOG        len (rec/tot):    114/   114, tx:          0, lsn: 0/01511B00, prev 0/01511A88, desc: CHECKPOINT_SHUTDOWN redo 0/1511B00; tli 1");
  ASSERT_TRUE(record);
  EXPECT_EQ(record->resource_manager, "XLOG");
  EXPECT_EQ(record->lsn.value, 0x1511B00u);
  EXPECT_EQ(record->previous.value, 0x1511A88u);
  EXPECT_TRUE(record->is_shutdown_checkpoint());
  EXPECT_FALSE(record->is_switch());
}

TEST(Waldump, KnowsASwitchAndTheOldWords) {
  EXPECT_TRUE(parse_wal_record("rmgr: XLOG len (rec/tot): 24/ 24, tx: 0, lsn: 0/2000110, prev 0/20000D8, desc: SWITCH ")->is_switch());
  EXPECT_TRUE(parse_wal_record("rmgr: XLOG len (rec/tot): 24/ 24, tx: 0, lsn: 0/2000110, prev 0/20000D8, bkp: 0000, desc: xlog switch")->is_switch());
  EXPECT_TRUE(parse_wal_record("rmgr: XLOG len (rec/tot): 24/ 24, tx: 0, lsn: 0/2, prev 0/1, desc: checkpoint: redo 0/2; tli 1; shutdown")->is_shutdown_checkpoint());
  EXPECT_FALSE(parse_wal_record("rmgr: XLOG len (rec/tot): 24/ 24, tx: 0, lsn: 0/2, prev 0/1, desc: CHECKPOINT_ONLINE redo 0/2; online")->is_shutdown_checkpoint());
  EXPECT_FALSE(parse_wal_record("pg_waldump: fatal: could not find a valid record"));
}

TEST(Waldump, TheEndOfTheLastRecordIsWhereTheNextIsMissing) {
  const std::string record = "rmgr: XLOG len (rec/tot): 114/ 114, tx: 0, lsn: 0/01511B00, prev 0/01511A88, desc: CHECKPOINT_SHUTDOWN redo 0/1511B00\n";
  const model::Lsn checkpoint{0x1511B00};
  EXPECT_EQ(parse_end_of_record(record, "pg_waldump: error: error in WAL record at 0/1511B00: invalid record length at 0/1511B78: wanted 24, got 0\n", checkpoint),
            model::Lsn{0x1511B78});
  EXPECT_EQ(parse_end_of_record(record, "pg_waldump: error: error in WAL record at 0/01511B00: invalid record length at 0/01511B78: expected at least 24, got 0",
                                checkpoint),
            model::Lsn{0x1511B78});
  EXPECT_FALSE(parse_end_of_record(record + record, "pg_waldump: error: error in WAL record at 0/1511B00: invalid record length at 0/1511B78: wanted 24, got 0", checkpoint));
  EXPECT_FALSE(parse_end_of_record(record, "", checkpoint));
  EXPECT_TRUE(parse_end_of_record(record,
                                  "could not identify current directory: No such file or directory\npg_waldump: error: "
                                  "error in WAL record at 0/1511B00: invalid record length at 0/1511B78: wanted 24",
                                  checkpoint));
  EXPECT_FALSE(parse_end_of_record(record, "pg_waldump: error: error in WAL record at 0/1511A88: invalid record length at 0/1511B78: wanted 24, got 0", checkpoint));
}

// As PostgreSQL 15 and 18 put it.
TEST(Waldump, TellsWhetherWalGoesOn) {
  const std::string record = "rmgr: XLOG len (rec/tot): 114/ 114, tx: 0, lsn: 0/01511B00, prev 0/01511A88, desc: CHECKPOINT_ONLINE redo 0/1511B00\n";
  EXPECT_EQ(parse_has_record_from(record, "", model::Lsn{0x1511B00}), true);
  EXPECT_EQ(parse_has_record_from("first record is after 0/1511A90, at 0/1511B00, skipping over 112 bytes\n" + record, "", model::Lsn{0x1511A90}), true);
  EXPECT_EQ(parse_has_record_from("", "pg_waldump: error: could not find a valid record after 0/1511B00", model::Lsn{0x1511B00}), false);
  EXPECT_EQ(parse_has_record_from("", "pg_waldump: error: could not find file \"000000010000000000000005\": No such file or directory", model::Lsn{0x5000028}), false);
  EXPECT_EQ(parse_has_record_from("", "pg_waldump: error: could not locate WAL file \"000000010000000000000005\"", model::Lsn{0x5000028}), false);
  EXPECT_FALSE(parse_has_record_from("", "pg_waldump: error: could not open directory \"/data/pg_wal\": Permission denied", model::Lsn{1}));
  EXPECT_FALSE(parse_has_record_from("", "", model::Lsn{1}));
}

// pg_rewind --progress, as it is. Whatever comes before the last line that is asked for here was read only.
TEST(Rewind, ChangesNothingBeforeItCopies) {
  for (const char* line : {"pg_rewind: connected to server", "pg_rewind: servers diverged at WAL location 0/5038E60 on timeline 1",
                           "pg_rewind: rewinding from last common checkpoint at 0/5000060 on timeline 1", "pg_rewind: reading source file list",
                           "pg_rewind: reading target file list", "pg_rewind: reading WAL in target", "pg_rewind: error: could not fetch file list: ERROR:  permission denied"}) {
    EXPECT_FALSE(is_point_of_no_return(line)) << line;
  }
  EXPECT_TRUE(is_point_of_no_return("pg_rewind: need to copy 53 MB (total source directory size is 91 MB)"));
}

TEST(HistoryFile, KeepsLinesOfThreeFieldsOnly) {
  const auto lines = parse_history_file("1\t0/3000060\tno recovery target specified\n\n# comment\n2\t0/5000000\tbefore 2026\nx\t0/1\ty\n3\t0/1\n");
  ASSERT_EQ(lines.size(), 2u);
  EXPECT_EQ(lines[1].timeline.value, 2u);
  EXPECT_EQ(lines[1].lsn.value, 0x5000000u);
  EXPECT_EQ(lines[0].reason, "no recovery target specified");
  EXPECT_EQ(history_file_name(model::Timeline{11}), "0000000B.history");
}

TEST(HistoryFile, IsKnownByItsName) {
  EXPECT_EQ(timeline_of_history_file("0000000B.history"), model::Timeline{11});
  for (const char* other : {"0000000b.history", "00000000.history", "0000000B.history.tmp", "B.history", "0000000B", "0000000G.history", "00000001000000000000000B", ""}) {
    EXPECT_EQ(timeline_of_history_file(other), std::nullopt) << other;
  }
}

TEST(PostmasterFile, MayBeIncomplete) {
  const auto file = parse_postmaster_file("4711\n/data\n1760000000\n5433\n/tmp\n127.0.0.1\n  5432001   98304\nready   \n");
  ASSERT_TRUE(file);
  EXPECT_EQ(file->pid, 4711);
  EXPECT_EQ(file->port, 5433);
  EXPECT_EQ(file->socket_directory, "/tmp");
  EXPECT_EQ(file->listen_address, "127.0.0.1");
  EXPECT_EQ(file->status, PostmasterStatus::kReady);
  EXPECT_EQ(parse_postmaster_file("4711\n/data\n")->status, PostmasterStatus::kUnknown);
  EXPECT_TRUE(parse_postmaster_file("-99\n/data\n")->single_user);
  EXPECT_FALSE(parse_postmaster_file(""));
  EXPECT_FALSE(parse_postmaster_file("0\n"));
  EXPECT_FALSE(parse_postmaster_file("hello\n"));
  EXPECT_FALSE(parse_postmaster_file("99999999999999999999\n"));
}

TEST(PostmasterOptions, AreTheLongOnesWithValues) {
  EXPECT_THAT(parse_postmaster_options("/usr/bin/postgres \"-D\" \"/data dir\" \"--config-file=/data/a b.conf\" \"--port=5433\" \"--flag\"\n"),
              ElementsAre(Pair("config-file", "/data/a b.conf"), Pair("port", "5433")));
  const std::string plain = "/usr/bin/postgres \"-D\" \"/data\" \"--shared_preload_libraries=own\"\n";
  EXPECT_EQ(without_commit_library(plain), plain);
  EXPECT_EQ(without_commit_library("postgres \"-D\" \"--shared_preload_libraries=own,\"/a b/matriarch_commits-15.so\"\"\n"), "postgres \"-D\"\n");
  EXPECT_THAT(parse_postmaster_options(""), IsEmpty());
  EXPECT_THAT(parse_postmaster_options("/usr/bin/postgres"), IsEmpty());
}

TEST(Version, OfProgramAndData) {
  EXPECT_EQ(parse_version_output("postgres (PostgreSQL) 15.14 (Debian 15.14-0+deb12u1)\n"), 150014);
  EXPECT_EQ(parse_version_output("postgres (PostgreSQL) 19beta1"), 190000);
  EXPECT_EQ(parse_version_output("postgres (PostgreSQL) 12.22"), 120022);
  EXPECT_FALSE(parse_version_output("hello"));
  EXPECT_FALSE(parse_version_output("postgres (PostgreSQL) 9.6.24"));
  EXPECT_EQ(parse_major_version("15\n"), 150000);
  EXPECT_FALSE(parse_major_version("9.6\n"));
}

TEST(ShellWords, AreSplitAsAShellDoes) {
  EXPECT_THAT(*split_shell_words("/bin/a --b='c d' \"e \\\" f\" g\\ h ''"), ElementsAre("/bin/a", "--b=c d", "e \" f", "g h", ""));
  EXPECT_THAT(*split_shell_words("  "), IsEmpty());
  EXPECT_FALSE(split_shell_words("a 'b"));
  EXPECT_FALSE(split_shell_words("a \"b"));
  EXPECT_FALSE(split_shell_words("a\\"));
}

TEST(Backends, AreToldByTheirTitles) {
  EXPECT_TRUE(is_client_backend("postgres: herd: app shop 10.0.0.7(4711) idle"));
  EXPECT_TRUE(is_client_backend("postgres: app shop [local] INSERT"));
  for (const char* own : {"postgres: herd: checkpointer ", "postgres: walwriter ", "postgres: herd: walsender rep 127.0.0.1(1) streaming 0/3", "postgres: archiver last was 1",
                          "postgres: herd: startup recovering 000000010000000000000003", "postgres: herd: logical replication launcher "}) {
    EXPECT_FALSE(is_client_backend(own)) << own;
  }
  EXPECT_FALSE(is_client_backend("/usr/lib/postgresql/15/bin/postgres"));
}

TEST(ArchiveCommand, PlaceholdersAreFilled) {
  EXPECT_EQ(fill_placeholders("cp %p /archive/%f # 100%% %x %", {{'p', "/data/pg_wal/A"}, {'f', "A"}}), "cp /data/pg_wal/A /archive/A # 100% %x %");
}

TEST(ArchiveCommand, OnlyThatOfOurRepositoryLooksForASuccessor) {
  const std::string ours = "pgbackrest --stanza=main archive-push %p";
  const model::BackupSettings backup{.stanza = "main", .generation = 2};
  const std::string guarded = until_succeeded(ours, backup);
  EXPECT_TRUE(guarded.ends_with("; " + ours) && guarded.find(mark_of_successor(2)) != std::string::npos) << guarded;
  EXPECT_EQ(until_succeeded(guarded, backup), guarded);
  EXPECT_EQ(until_succeeded(ours, {}), ours);
  EXPECT_EQ(until_succeeded("cp %p /archive", backup), "cp %p /archive");
}

TEST(Divergence, TheForkIsWhereTheFirstOfTwoHistoriesLeftTheLastCommonTimeline) {
  const auto fork = [](std::uint32_t own, std::vector<model::HistoryLine> ours, std::uint32_t other, std::vector<model::HistoryLine> theirs) {
    const auto found = fork_of({own}, std::move(ours), {other}, std::move(theirs));
    return found ? std::pair(found->timeline.value, found->lsn.value) : std::pair(0U, std::uint64_t{0});
  };
  const model::HistoryLine first{.timeline = {1}, .lsn = {100}}, earlier{.timeline = {1}, .lsn = {80}}, second{.timeline = {2}, .lsn = {300}};
  EXPECT_EQ(fork(1, {}, 1, {}).first, 0U);
  EXPECT_EQ(fork(1, {}, 3, {first, second}), std::pair(1U, std::uint64_t{100}));
  EXPECT_EQ(fork(2, {first}, 3, {first, second}), std::pair(2U, std::uint64_t{300}));
  EXPECT_EQ(fork(2, {earlier}, 3, {first}), std::pair(1U, std::uint64_t{80}));
}

TEST(ToolOptions, ATablespaceMappingIsSplitAsPgBasebackupDoes) {
  EXPECT_EQ(parse_tablespace_mapping("--tablespace-mapping=/a\\=b/=/c"), std::pair(std::string("/a=b"), std::string("/c")));
  EXPECT_FALSE(parse_tablespace_mapping("--tablespace-mapping=/a"));
  EXPECT_FALSE(parse_tablespace_mapping("--waldir=/a=/b"));
}

TEST(ArchiveCommand, ReadyFiles) {
  EXPECT_TRUE(is_ready_file("000000010000000000000003.ready"));
  EXPECT_TRUE(is_ready_file("000000010000000000000003.partial.ready"));
  EXPECT_FALSE(is_ready_file("00000002.history.ready"));
  EXPECT_FALSE(is_ready_file("000000010000000000000003.done"));
}

TEST(ArchiveCommand, PgRewindNamesTheMissingFile) {
  EXPECT_EQ(missing_wal_file("pg_rewind: servers diverged at WAL location 0/3\npg_rewind: error: could not open file \"/data/pg_wal/000000010000000000000003\": No such file"),
            "000000010000000000000003");
  EXPECT_EQ(missing_wal_file("pg_rewind: error: could not open file \"/data/base/1/2\": No such file"), "");
}

TEST(CopyProgress, IsReadAndTold) {
  const auto progress = parse_copy_progress("  1048576/4194304 kB (25%), 0/1 tablespace");
  ASSERT_TRUE(progress);
  EXPECT_EQ(describe(*progress, 10), "1.0 GB of 4.0 GB, 102 MB/s, 30 s left");
  EXPECT_FALSE(parse_copy_progress("waiting for checkpoint"));
  EXPECT_FALSE(parse_copy_progress("a/b kB (1%)"));
}

}  // namespace
}  // namespace matriarch::postgres
