// Data that went another way than the leader's, or only seems to: what is sound is neither removed nor rewound nor
// stopped.
#include <gmock/gmock.h>
#include <signal.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>

#include <fmt/format.h>

#include "postgres/files/server_files.hpp"
#include "postgres/files/side_directory.hpp"
#include "postgres/herd.hpp"
#include "system/proc.hpp"

namespace matriarch::postgres::real {
namespace {

using ::testing::HasSubstr;
using Verdict = model::DivergenceReport::Verdict;

class Repair : public ::testing::Test {
 protected:
  Directory directory;
  Loop loop;

  model::PostgresNode refreshed(Member& member) {
    const auto outcome = loop.run(member.instance().refresh(2s));
    EXPECT_TRUE(outcome) << why(outcome);
    return member.node();
  }
  void wait_for_rows(Member& member, const std::string& query, const std::string& expected) {
    loop.until([&] { return member.try_sql(query) == expected; });
  }
  void kill(Member& member) {
    const auto fenced = loop.run(member.instance().fence("a test", 5s));
    ASSERT_TRUE(fenced) << why(fenced);
    loop.until([&] { return !member.node().is_running; });
  }
  void promote(Member& member) {
    const auto promoted = loop.run(member.instance().promote({}, 10s));
    ASSERT_TRUE(promoted) << why(promoted);
    ASSERT_TRUE(loop.run(member.instance().checkpoint()));
  }
  void catch_up(Member& standby, Member& primary) {
    const auto end = refreshed(primary).lsn;
    loop.until([&] { return refreshed(standby).replayed >= end; });
  }
  // `former` died with a row that `leader` never got.
  void diverge(Member& former, Member& leader) {
    former.become_first();
    leader.clone_from(former);
    former.sql("CREATE TABLE t (a int)");
    catch_up(leader, former);
    leader.stop();
    former.sql("INSERT INTO t VALUES (1)");
    kill(former);
    const auto started = loop.run(leader.instance().start(model::PostgresRole::kReplica, std::nullopt, std::nullopt));
    ASSERT_TRUE(started) << why(started);
    promote(leader);
    leader.sql("INSERT INTO t VALUES (2)");
    leader.sql("SELECT pg_create_physical_replication_slot('node_1', true)");
  }
  model::DivergenceReport compared(Member& member, Member& leader) {
    return loop.run(member.instance().check_divergence(leader.as_source(), 3s));
  }

  static ino_t inode(const std::string& path) {
    struct stat file{};
    return ::stat(path.c_str(), &file) == 0 ? file.st_ino : 0;
  }
  std::string archive() const { return directory.path() + "/archive"; }
  // cp as most sites have it: what is there is not written again.
  std::function<void(model::Settings&)> archiving(const std::string& before = "") {
    std::filesystem::create_directories(archive());
    return [before, archive = archive()](model::Settings& settings) {
      settings.postgresql.parameters["archive_mode"] = "on";
      settings.postgresql.parameters["archive_command"] =
          fmt::format("{0}test ! -f {1}/%f && cp %p {1}/%f", before, archive);
    };
  }
  void follow_the_archive(Member& member) {
    const model::Upstream upstream{.restore_command = fmt::format("cp {}/%f %p", archive()), .remote = true};
    const auto started = loop.run(member.instance().start(model::PostgresRole::kReplica, upstream, std::nullopt));
    ASSERT_TRUE(started) << why(started);
  }
};

TEST_F(Repair, TheSlotOfAnAbsentMemberOutlastsARewindWhoseSourceIsLostAtItsEnd) {
  const std::string tool = directory.path() + "/rewind-then-stop";
  Member first(loop, directory.path(), "node-1",
               [&](model::Settings& settings) { settings.postgresql.bin_name["pg_rewind"] = tool; });
  Member second(loop, directory.path(), "node-2");
  std::ofstream(tool) << fmt::format(
      "#!/bin/sh\n{0}/pg_rewind \"$@\" || exit\n[ \"$1\" = --help ] || {0}/pg_ctl -D {1} -m fast stop\n", bin_dir(),
      second.data());
  std::filesystem::permissions(tool, std::filesystem::perms::owner_all);
  diverge(first, second);
  const std::string position = "SELECT restart_lsn FROM pg_replication_slots WHERE slot_name = 'absent'";
  second.sql("SELECT pg_create_physical_replication_slot('absent', true)");
  const std::string kept_from = second.sql(position);
  ASSERT_TRUE(loop.run(first.instance().crash_recovery()));
  const auto rewound = loop.run(first.instance().rewind(second.as_source()));
  ASSERT_TRUE(rewound) << why(rewound);
  loop.until([&] { return !second.node().is_running; });
  // Rewound data opens only with all WAL that its source had begun to write, and pg_rewind copies what was on disk.
  const auto started = loop.run(second.instance().start(model::PostgresRole::kPrimary, std::nullopt, std::nullopt));
  ASSERT_TRUE(started) << why(started);
  first.follow(second);
  EXPECT_EQ(first.sql(position), kept_from);
}

// ---- a new copy -----------------------------------------------------------------------------------------------------

// Until it is promoted it may be an older copy, which is to learn from this data that it is.
TEST_F(Repair, ALeaderThatIsNoPrimaryReplacesNoData) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2");
  first.become_first();
  second.clone_from(first);
  first.sql("CREATE TABLE t AS SELECT 1 AS a");
  first.stop();
  const ino_t before = inode(first.data() + "/PG_VERSION");
  const auto refused = loop.run(first.instance().clone({second.as_source()}, {}));
  ASSERT_FALSE(refused);
  EXPECT_THAT(why(refused), HasSubstr("until the leader node-2 has been promoted"));
  EXPECT_FALSE(first.journal.has("trying once more")) << "stopped, this server could tell the leader nothing";
  first.change_settings([](model::Settings& settings) {
    settings.postgresql.create_replica_methods = {{.name = "own", .command = "/bin/true"}};
  });
  EXPECT_THAT(why(loop.run(first.instance().clone({second.as_source()}, {}))), HasSubstr("has been promoted"));
  EXPECT_EQ(inode(first.data() + "/PG_VERSION"), before);

  first.change_settings([](model::Settings& settings) { settings.postgresql.create_replica_methods.clear(); });
  auto tagged_clonefrom = second.as_source();
  tagged_clonefrom.is_leader = false;
  const auto from_standby = loop.run(first.instance().clone({tagged_clonefrom}, {}));
  EXPECT_TRUE(from_standby) << why(from_standby);
  first.change_settings([](model::Settings& settings) { settings.dynamic.standby_cluster.emplace(); });
  const auto from_standby_leader = loop.run(first.instance().clone({second.as_source()}, {}));
  EXPECT_TRUE(from_standby_leader) << why(from_standby_leader);
}

TEST_F(Repair, APrimaryWhoseSessionsBeginReadOnlyIsCopied) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2");
  first.become_first();
  second.clone_from(first);
  second.stop();
  first.sql("ALTER SYSTEM SET default_transaction_read_only = on");
  first.sql("SELECT pg_reload_conf()");
  wait_for_rows(first, "SHOW transaction_read_only", "on");
  const auto copied = loop.run(second.instance().clone({first.as_source()}, {}));
  EXPECT_TRUE(copied) << why(copied);
}

TEST_F(Repair, ACopyIsMadeWithThePasswordOfAFile) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2");
  first.become_first();
  second.clone_from(first);
  second.stop();
  const std::string passwords = directory.path() + "/passwords";
  write_file(passwords, "*:*:replication:replicator:rep\\:pass\n");
  second.change_settings([](model::Settings& settings) { settings.postgresql.replication.password = {}; });
  ::setenv("PGPASSFILE", passwords.c_str(), 1);
  const auto copied = loop.run(second.instance().clone({first.as_source()}, {}));
  ::unsetenv("PGPASSFILE");
  EXPECT_TRUE(copied) << why(copied);
}

TEST_F(Repair, AMethodOfTheSiteNeedsNoAnswerFromTheLeader) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2");
  first.become_first();
  second.clone_from(first);
  second.stop();
  first.stop();
  const std::string command = fmt::format("cp -a {} {}", first.data(), second.data());
  second.change_settings([&](model::Settings& settings) {
    settings.postgresql.create_replica_methods = {{.name = "own", .command = command, .no_params = true}};
  });
  const auto copied = loop.run(second.instance().clone({first.as_source()}, {}));
  EXPECT_TRUE(copied) << why(copied);
}

TEST_F(Repair, AFullDiskOfTheSourceIsNoReasonToRemoveDataHere) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2");
  first.become_first();
  second.clone_from(first);
  second.stop();
  const std::string tool = directory.path() + "/copy-from-a-full-disk";
  write_file(tool,
             "#!/bin/sh\necho 'pg_basebackup: error: could not send replication command: ERROR:  could not create "
             "directory: No space left on device' >&2\nexit 1\n",
             0700);
  second.change_settings([&](model::Settings& settings) { settings.postgresql.bin_name["pg_basebackup"] = tool; });
  const ino_t before = inode(second.data() + "/PG_VERSION");
  EXPECT_THAT(why(loop.run(second.instance().clone({first.as_source()}, {}))), HasSubstr("No space left"));
  EXPECT_EQ(inode(second.data() + "/PG_VERSION"), before);
}

TEST_F(Repair, DataThatMustMakeRoomStaysWhileItsSourceIsAway) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2");
  first.become_first();
  second.clone_from(first);
  second.stop();
  first.stop();
  const std::string wal = directory.path() + "/wal";
  std::filesystem::rename(second.data() + "/pg_wal", wal);
  std::filesystem::create_directory_symlink(wal, second.data() + "/pg_wal");
  const ino_t before = inode(second.data() + "/PG_VERSION");
  ASSERT_FALSE(loop.run(second.instance().clone({first.as_source()}, {})));
  EXPECT_EQ(inode(second.data() + "/PG_VERSION"), before);
}

TEST_F(Repair, ARemovalThatWasInterruptedIsFinishedByTheNextAgent) {
  Member first(loop, directory.path(), "node-1");
  first.become_first();
  first.stop();
  const std::string control = first.data() + "/global/pg_control", held = first.data() + "/base";
  std::filesystem::copy(control, directory.path() + "/pg_control");
  ::chmod(held.c_str(), 0500);
  ASSERT_FALSE(remove_data(first.data()));
  ::chmod(held.c_str(), 0700);
  const auto found_by_the_next_agent = [&] {
    first.restart_agent();
    EXPECT_TRUE(loop.run(first.instance().attach()));
    return first.node().data_directory;
  };

  std::filesystem::create_directory(first.data() + "/global");
  std::filesystem::copy(directory.path() + "/pg_control", control);
  EXPECT_EQ(found_by_the_next_agent(), model::DataDirectory::kPresent) << "somebody has put data there since";
  std::filesystem::remove(control);
  EXPECT_EQ(found_by_the_next_agent(), model::DataDirectory::kEmpty);
}

TEST_F(Repair, AReplicaMethodLeavesTheOperatorsOwnCopyAlone) {
  Member first(loop, directory.path(), "node-1", [](model::Settings& settings) {
    settings.postgresql.create_replica_methods = {{.name = "own", .command = "false", .no_leader = true}};
  });
  first.become_first();
  first.stop();
  std::filesystem::create_directory(first.data() + ".old");
  write_file(first.data() + ".old/PG_VERSION", "13");
  EXPECT_THAT(why(loop.run(first.instance().clone({ports::Source{}}, {}))), HasSubstr("replica method own"));
  EXPECT_EQ(read_text(first.data() + ".old/PG_VERSION"), "13");
}

TEST_F(Repair, OldDataStaysAndIsNamedAfterAKillDuringAReplicaMethod) {
  Member first(loop, directory.path(), "node-1");
  first.become_first();
  first.stop();
  ASSERT_TRUE(vacate(first.data()).value().is_aside);
  std::filesystem::create_directories(first.data() + "/base");
  const std::string aside = first.data() + ".matriarch-old";
  EXPECT_THAT(settle_interrupted_work(first.data()).value_or(""), HasSubstr(aside + " holds the previous data"));
  EXPECT_TRUE(std::filesystem::exists(first.data() + "/base"));
  EXPECT_TRUE(std::filesystem::exists(aside + kControlFile));
}

TEST_F(Repair, ACopyInPlaceThatWasHalfMovedUpIsMovedOn) {
  Member first(loop, directory.path(), "node-1");
  first.become_first();
  first.stop();
  const std::string copy = first.data() + "/.clone";
  std::filesystem::rename(first.data(), directory.path() + "/copy");
  std::filesystem::create_directory(first.data());
  std::filesystem::copy(directory.path() + "/copy", copy, std::filesystem::copy_options::recursive);
  first.restart_agent();
  ASSERT_TRUE(loop.run(first.instance().attach()));
  EXPECT_EQ(first.node().data_directory, model::DataDirectory::kEmpty) << "it may lack its last WAL";
  EXPECT_FALSE(std::filesystem::exists(copy));
  std::filesystem::rename(directory.path() + "/copy", copy);
  std::filesystem::rename(copy + "/base", first.data() + "/base");
  first.restart_agent();
  ASSERT_TRUE(loop.run(first.instance().attach()));
  EXPECT_TRUE(first.node().control);
  EXPECT_FALSE(std::filesystem::exists(copy));
}

TEST_F(Repair, DataThatLostItsControlFileOtherwiseStays) {
  Member first(loop, directory.path(), "node-1");
  first.become_first();
  first.stop();
  std::filesystem::remove(first.data() + "/global/pg_control");
  first.restart_agent();
  EXPECT_TRUE(loop.run(first.instance().attach()));
  EXPECT_EQ(first.node().data_directory, model::DataDirectory::kPresent);
}

TEST_F(Repair, ACopyOfAStandbyHasTheWalThatOthersNeed) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2"),
      third(loop, directory.path(), "node-3");
  first.become_first();
  second.clone_from(first);
  const std::string position = "SELECT restart_lsn FROM pg_replication_slots WHERE slot_name = 'absent'";
  second.sql("SELECT pg_create_physical_replication_slot('absent', true)");
  const std::string kept_from = second.sql(position);
  const std::string file = first.sql(fmt::format("SELECT pg_walfile_name('{}')", kept_from));
  first.sql("CREATE TABLE t (a int)");
  for (int i = 0; i < 3; ++i) first.sql("INSERT INTO t VALUES (1); SELECT pg_switch_wal()");
  first.sql("CHECKPOINT");
  catch_up(second, first);
  third.clone_from(second);
  EXPECT_EQ(third.sql(position), kept_from);
  EXPECT_NE(inode(third.data() + "/pg_wal/" + file), 0u) << file;
}

// ---- pg_rewind that fails
// ----------------------------------------------------------------------------------------------

TEST_F(Repair, ARewindThatOnlyReadLeavesTheDataAsTheyWere) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2");
  diverge(first, second);
  const auto recovered = loop.run(first.instance().crash_recovery());
  ASSERT_TRUE(recovered) << why(recovered);
  const ino_t before = inode(first.data() + "/PG_VERSION");
  for (const char* function :
       {"pg_ls_dir(text, boolean, boolean)", "pg_stat_file(text, boolean)", "pg_read_binary_file(text)"}) {
    second.sql(fmt::format("REVOKE EXECUTE ON FUNCTION {} FROM rewinder", function));
    const auto failed = loop.run(first.instance().rewind(second.as_source()));
    ASSERT_FALSE(failed) << function;
    EXPECT_THAT(why(failed), HasSubstr("permission denied"));
    EXPECT_EQ(inode(first.data() + "/PG_VERSION"), before) << function;
    EXPECT_FALSE(is_half_rewound(first.data())) << function;
    second.sql(fmt::format("GRANT EXECUTE ON FUNCTION {} TO rewinder", function));
  }
  const auto rewound = loop.run(first.instance().rewind(second.as_source()));
  ASSERT_TRUE(rewound) << why(rewound);
  first.follow(second);
  wait_for_rows(first, "SELECT string_agg(a::text, ' ') FROM t", "2");
}

TEST_F(Repair, ARewindThatLacksWalLeavesTheDataAsTheyWere) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2");
  diverge(first, second);
  ASSERT_TRUE(loop.run(first.instance().crash_recovery()));
  const ino_t before = inode(first.data() + "/PG_VERSION");
  for (const auto& file : std::filesystem::directory_iterator(first.data() + "/pg_wal")) {
    if (file.is_regular_file()) std::filesystem::remove(file);
  }
  const auto failed = loop.run(first.instance().rewind(second.as_source()));
  ASSERT_FALSE(failed);
  EXPECT_EQ(inode(first.data() + "/PG_VERSION"), before) << why(failed);
  EXPECT_FALSE(is_half_rewound(first.data()));
}

TEST_F(Repair, ARewindThatFailedWhileItCopiedIsNeverServed) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2");
  diverge(first, second);
  ASSERT_TRUE(loop.run(first.instance().crash_recovery()));
  second.sql("REVOKE EXECUTE ON FUNCTION pg_read_binary_file(text, bigint, bigint, boolean) FROM rewinder");
  const auto failed = loop.run(first.instance().rewind(second.as_source()));
  ASSERT_FALSE(failed);
  EXPECT_TRUE(failed.error().impossible);
  EXPECT_EQ(first.node().data_directory, model::DataDirectory::kEmpty) << why(failed);
}

// ---- a primary that died
// ---------------------------------------------------------------------------------------------

TEST_F(Repair, AStandbyOnATimelineThatEndedBeforeItsFirstCheckpointIsRewound) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2"),
      third(loop, directory.path(), "node-3");
  const auto lead = [&](Member& member, model::Timeline timeline, bool checkpoints) {
    ASSERT_TRUE(loop.run(member.instance().start(model::PostgresRole::kReplica, std::nullopt, std::nullopt)));
    const int checkpointer =
        std::stoi(member.sql("SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'"));
    if (!checkpoints) ::kill(checkpointer, SIGSTOP);
    ASSERT_TRUE(loop.run(member.instance().promote(timeline, 10s)));
    if (checkpoints) member.sql("CHECKPOINT");
  };
  first.become_first();
  first.sql("CREATE TABLE t (a int)");
  second.clone_from(first);
  third.clone_from(second);
  second.stop();
  first.sql("INSERT INTO t SELECT 1 FROM generate_series(1, 1000)");
  first.stop();
  lead(second, model::Timeline{2}, false);
  second.sql("INSERT INTO t VALUES (2)");
  wait_for_rows(third, "SELECT count(*) FROM t", "1");
  kill(second);
  lead(first, model::Timeline{3}, true);
  first.sql("SELECT pg_create_physical_replication_slot('node_3', true)");

  EXPECT_EQ(compared(third, first).verdict, Verdict::kNeedsRewind);
  const auto rewound = loop.run(third.instance().rewind(first.as_source()));
  ASSERT_TRUE(rewound) << why(rewound);
  third.follow(first);
  wait_for_rows(third, "SELECT sum(a) FROM t", "1000");
}

TEST_F(Repair, APrimaryThatDiedIsComparedAsItIs) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2");
  diverge(first, second);
  const auto report = compared(first, second);
  EXPECT_EQ(report.verdict, Verdict::kNeedsRewind) << report.says;
}

TEST_F(Repair, APrimaryThatDiedWithNothingOfItsOwnFollowsAtOnce) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2");
  first.become_first();
  second.clone_from(first);
  first.sql("CREATE TABLE t AS SELECT 1 AS a");
  catch_up(second, first);
  kill(first);
  promote(second);
  second.sql("INSERT INTO t VALUES (2)");
  second.sql("SELECT pg_create_physical_replication_slot('node_1', true)");
  const auto report = compared(first, second);
  EXPECT_EQ(report.verdict, Verdict::kCompatible) << report.says;
  first.follow(second);
  wait_for_rows(first, "SELECT string_agg(a::text, ' ' ORDER BY a) FROM t", "1 2");
}

// Single-user recovery would end its WAL before the point where the leader left, with a record that the leader has not.
TEST_F(Repair, ASnapshotOfAFormerPrimaryFollowsAsItIs) {
  const auto keeps_wal = [](model::Settings& settings) { settings.postgresql.parameters["wal_keep_size"] = "256MB"; };
  Member first(loop, directory.path(), "node-1", archiving()), second(loop, directory.path(), "node-2", keeps_wal);
  first.become_first();
  second.clone_from(first);
  first.sql("CREATE TABLE t AS SELECT 1 AS a");
  kill(first);
  const std::string snapshot = directory.path() + "/snapshot";
  std::filesystem::copy(first.data(), snapshot,
                        std::filesystem::copy_options::recursive | std::filesystem::copy_options::copy_symlinks);
  const auto again = loop.run(first.instance().start(model::PostgresRole::kPrimary, std::nullopt, std::nullopt));
  ASSERT_TRUE(again) << why(again);
  first.sql("INSERT INTO t VALUES (2)");
  loop.until([&] { return refreshed(second).replication_state == model::ReplicationState::kStreaming; });
  catch_up(second, first);
  first.stop();
  promote(second);
  second.sql("INSERT INTO t VALUES (3)");
  second.sql("SELECT pg_create_physical_replication_slot('node_1', true)");
  std::filesystem::remove_all(first.data());
  std::filesystem::rename(snapshot, first.data());
  std::filesystem::permissions(first.data(), std::filesystem::perms::owner_all);
  first.restart_agent();
  ASSERT_TRUE(loop.run(first.instance().attach()));

  const auto report = compared(first, second);
  EXPECT_EQ(report.verdict, Verdict::kCompatible) << report.says;
  first.follow(second);
  wait_for_rows(first, "SELECT string_agg(a::text, ' ' ORDER BY a) FROM t", "1 2 3");
}

// Its number stays in use until its parent reaps it, which for an adopted one is another process: here ourselves, who
// do not.
TEST_F(Repair, ADeadPostmasterThatNobodyReapedBlocksNothing) {
  Member first(loop, directory.path(), "node-1");
  first.become_first();
  for (const bool recovers_first : {true, false}) {
    first.restart_agent();
    ASSERT_TRUE(loop.run(first.instance().attach()));
    const pid_t pid = first.postmaster();
    kill(first);
    const auto stat = system::process_stat(pid);
    ASSERT_TRUE(stat && stat->has_ended()) << "it was reaped";
    if (recovers_first) {
      const auto recovered = loop.run(first.instance().crash_recovery());
      ASSERT_TRUE(recovered) << why(recovered);
    }
    const auto started = loop.run(first.instance().start(model::PostgresRole::kPrimary, std::nullopt, std::nullopt));
    ASSERT_TRUE(started) << why(started);
    EXPECT_EQ(first.sql("SELECT 1"), "1");
  }
}

// ---- the archive
// -----------------------------------------------------------------------------------------------------

// On its way to the new timeline: its position is beyond the switch when the timeline that it was last asked for is
// still the old one.
TEST_F(Repair, AStandbyThatFollowsByTheArchiveNeverLooksDiverged) {
  Member first(loop, directory.path(), "node-1", archiving()), second(loop, directory.path(), "node-2", archiving()),
      third(loop, directory.path(), "node-3");
  first.become_first();
  second.clone_from(first);
  third.clone_from(first);
  first.sql("CREATE TABLE t AS SELECT 1 AS a");
  catch_up(third, first);
  third.stop();
  follow_the_archive(third);
  first.stop();
  promote(second);
  for (int row = 2; row < 6; ++row) {
    second.sql(fmt::format("INSERT INTO t VALUES ({})", row));
    second.sql("SELECT pg_switch_wal()");
    for (bool arrived = false; !arrived; arrived = third.try_sql("SELECT max(a) FROM t") == fmt::format("{}", row)) {
      refreshed(third);
      const auto report = compared(third, second);
      ASSERT_NE(report.verdict, Verdict::kNeedsRewind) << report.says;
    }
  }
  EXPECT_EQ(compared(third, second).verdict, Verdict::kCompatible);
}

// Who restores what the former primary wrote behind that point would go another way than the leader.
TEST_F(Repair, NothingBehindTheEndOfATimelineIsArchived) {
  Member first(loop, directory.path(), "node-1", archiving()), second(loop, directory.path(), "node-2", archiving());
  diverge(first, second);
  ASSERT_TRUE(loop.run(first.instance().crash_recovery()));
  std::string last;  // of the first timeline, as the new primary archives it: up to its own beginning
  loop.until([&] {
    for (const auto& file : std::filesystem::directory_iterator(archive())) {
      if (file.path().extension() == ".partial") last = file.path().stem();
    }
    return !last.empty();
  });
  const auto rewound = loop.run(first.instance().rewind(second.as_source()));
  ASSERT_TRUE(rewound) << why(rewound);
  EXPECT_FALSE(std::filesystem::exists(archive() + "/" + last));
}

// Who follows by the archive alone and takes over gets all of it, so that the old site can follow in turn.
TEST_F(Repair, TheEndOfATimelineIsArchivedForAnotherSite) {
  const std::string fails_twice = fmt::format(
      "test ! -f {0}/stops || {{ echo x >> {0}/tries; test $(wc -l < {0}/tries) -gt 2; }} && ", directory.path());
  Member first(loop, directory.path(), "node-1", archiving(fails_twice)), second(loop, directory.path(), "node-2");
  first.become_first();
  second.clone_from(first);
  first.sql("CREATE TABLE t AS SELECT 1 AS a");
  second.stop();
  follow_the_archive(second);
  write_file(directory.path() + "/stops", "");
  ports::StopRequest request{.mode = ports::StopMode::kFast, .archives_last_wal = true};
  const auto stopped = loop.run(first.instance().stop(std::move(request)));
  ASSERT_TRUE(stopped) << why(stopped);
  EXPECT_TRUE(std::filesystem::exists(archive() + "/" + first.node().control->checkpoint_redo_wal_file));
  loop.until([&] { return refreshed(second).replayed > stopped->checkpoint; });
  promote(second);
  const auto report = compared(first, second);
  EXPECT_EQ(report.verdict, Verdict::kCompatible) << report.says;
  second.sql("SELECT pg_create_physical_replication_slot('node_1', true)");
  first.follow(second);
}

}  // namespace
}  // namespace matriarch::postgres::real
