// Two and three instances: clone, follow, promote, rewind, slots.
#include <fcntl.h>
#include <gmock/gmock.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/post.hpp>
#include <fmt/format.h>

#include "postgres/connection/session.hpp"
#include "postgres/files/data_directory.hpp"
#include "postgres/herd.hpp"
#include "postgres/files/stand_ins.hpp"
#include "system/proc.hpp"

namespace matriarch::postgres::real {
namespace {

using ::testing::HasSubstr;

class Replication : public ::testing::Test {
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
};

TEST_F(Replication, AStandbyIsClonedAndStreams) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2");
  first.become_first();
  second.clone_from(first);
  EXPECT_EQ(second.node().role, model::PostgresRole::kReplica);
  EXPECT_FALSE(second.node().is_primary);
  EXPECT_EQ(second.node().system_id, first.node().system_id);
  first.sql("CREATE TABLE t AS SELECT 1 AS a");
  wait_for_rows(second, "SELECT a FROM t", "1");
  EXPECT_EQ(refreshed(second).timeline.value, 0u);
  EXPECT_EQ(second.node().replica_timeline.value, 1u);
  const auto primary = refreshed(first);
  ASSERT_EQ(primary.wal_senders.size(), 1u);
  EXPECT_EQ(primary.wal_senders.front().application_name.text, "node-2");
  ASSERT_EQ(primary.slots.size(), 1u);
  EXPECT_TRUE(primary.slots.front().active);
}

// Replay also ends a session whose query is over a moment after the signal. An open transaction makes that certain.
TEST_F(Replication, ASessionThatReplayHasEndedAsksAgain) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2");
  first.become_first();
  second.clone_from(first);
  second.sql("ALTER SYSTEM SET max_standby_streaming_delay = 0");
  second.sql("SELECT pg_reload_conf()");
  Session session;
  session.point_to(second.conninfo());
  for (const bool is_prepared : {true, false}) {
    const auto ask = [&] {
      return loop.run(is_prepared ? session.query_prepared("SELECT 1", deadline_in(5s)) : session.query("SELECT 1", deadline_in(5s)));
    };
    ASSERT_TRUE(ask());
    first.sql("CREATE TABLE t AS SELECT 1 AS a");
    wait_for_rows(second, "SELECT a FROM t", "1");
    const auto pid = loop.run(session.query("BEGIN; SELECT pg_backend_pid() FROM t", deadline_in(5s)));
    ASSERT_TRUE(pid) << pid.error().what;
    first.sql("DROP TABLE t");
    wait_for_rows(second, "SELECT count(*) FROM pg_stat_activity WHERE pid = " + *pid->at(0).at(0), "0");
    const auto rows = ask();
    ASSERT_TRUE(rows) << rows.error().what;
    EXPECT_EQ(rows->at(0).at(0), "1");
  }
}

TEST_F(Replication, AStandbyChangesItsUpstreamByReload) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2"), third(loop, directory.path(), "node-3");
  first.become_first();
  second.clone_from(first);
  third.clone_from(first);
  second.sql("SELECT pg_create_physical_replication_slot('node_3', true)");
  const pid_t pid = third.postmaster();
  const auto to_second = second.as_upstream(third);
  const auto followed = loop.run(third.instance().follow_by_reload(to_second));
  ASSERT_TRUE(followed) << why(followed);
  loop.until([&] {
    const auto node = refreshed(second);
    return node.wal_senders.size() == 1 && node.wal_senders.front().application_name.text == "node-3";
  });
  refreshed(third);
  EXPECT_EQ(third.postmaster(), pid);
  EXPECT_EQ(third.node().upstream, to_second);
}

TEST_F(Replication, AWalSenderThatEndsIsNoticedAtOnce) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2");
  first.become_first();
  second.clone_from(first);
  loop.until([&] { return refreshed(first).wal_senders.size() == 1; });
  const auto before = std::chrono::steady_clock::now();
  ::kill(first.node().wal_senders.front().pid, SIGTERM);
  loop.until([&] { return first.node().wal_senders.empty(); });
  const auto noticed = std::chrono::duration<double, std::milli>(std::chrono::steady_clock::now() - before).count();
  std::printf("a WAL sender's end was noticed after %.2f ms\n", noticed);
  EXPECT_LT(noticed, 500);
  loop.until([&] { return std::find(first.events.begin(), first.events.end(), "a WAL sender ended") != first.events.end(); });
}

TEST_F(Replication, ReplicationResumesAfterTheReceiverEnded) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2");
  first.become_first();
  second.clone_from(first);
  first.stop();
  loop.until([&] { return second.node().replication_state != model::ReplicationState::kStreaming; });
  const auto started = loop.run(first.instance().start(model::PostgresRole::kPrimary, std::nullopt, std::nullopt));
  ASSERT_TRUE(started) << why(started);
  loop.until([&] { return second.node().replication_state == model::ReplicationState::kStreaming; });
}

TEST_F(Replication, SynchronousNamesAreInEffectWhenTheCallReturns) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2");
  first.change_settings([](model::Settings& s) { s.dynamic.synchronous_mode = model::SynchronousMode::kOn; });
  first.become_first();
  second.clone_from(first);
  bool was_pending = false;
  std::optional<ports::PostgresResult<void>> set;
  boost::asio::co_spawn(loop.io, first.instance().set_sync_names("\"node-2\""), [&](std::exception_ptr, ports::PostgresResult<void> outcome) { set = outcome; });
  loop.until([&] {
    was_pending = was_pending || first.node().sync_names_pending;
    return set.has_value();
  });
  ASSERT_TRUE(*set) << why(*set);
  // The setting shows before the checkpointer is known to have taken it over.
  EXPECT_TRUE(was_pending);
  EXPECT_FALSE(first.node().sync_names_pending);
  EXPECT_EQ(first.sql("SHOW synchronous_standby_names"), "\"node-2\"");
  EXPECT_EQ(first.node().sync_names.members, std::set<model::MemberName>{model::MemberName("node-2")});
  loop.until([&] {
    const auto senders = first.node().wal_senders;
    return senders.size() == 1 && senders.front().sync_state == model::SyncState::kSync;
  });
  // The one who comes after must not take it away.
  first.restart_agent();
  ASSERT_TRUE(loop.run(first.instance().attach()));
  ASSERT_TRUE(loop.run(first.instance().reload()));
  EXPECT_EQ(first.sql("SHOW synchronous_standby_names"), "\"node-2\"");
}

int pid_of(Member& member, const std::string& type) { return std::stoi(member.sql("SELECT pid FROM pg_stat_activity WHERE backend_type = '" + type + "'")); }

// Whether commits wait is the checkpointer's business, for whom the WAL senders': a session shows the names though neither has read them.
TEST_F(Replication, SynchronousNamesArePendingWhileAProcessThatGoesByThemIsStopped) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2");
  first.change_settings([](model::Settings& s) { s.dynamic.synchronous_mode = model::SynchronousMode::kOn; });
  first.become_first();
  second.clone_from(first);
  for (const std::string process : {"checkpointer", "walsender"}) {
    ASSERT_TRUE(loop.run(first.instance().set_sync_names("")));
    const int pid = pid_of(first, process);
    ::kill(pid, SIGSTOP);
    std::optional<ports::PostgresResult<void>> set;
    boost::asio::co_spawn(loop.io, first.instance().set_sync_names("\"node-2\""), [&](std::exception_ptr, ports::PostgresResult<void> outcome) { set = outcome; });
    loop.until([&] { return first.node().sync_names.text == "\"node-2\""; });
    const auto stopped_until = std::chrono::steady_clock::now() + 500ms;
    loop.until([&] { return std::chrono::steady_clock::now() > stopped_until; });
    EXPECT_FALSE(set) << process;
    EXPECT_TRUE(refreshed(first).sync_names_pending) << process;
    ::kill(pid, SIGCONT);
    loop.until([&] { return set.has_value(); });
    EXPECT_TRUE(*set) << why(*set);
    EXPECT_FALSE(first.node().sync_names_pending) << process;
  }
}

// The postmaster stays, and starts another checkpointer.
TEST_F(Replication, SynchronousNamesComeIntoForceThoughTheServerCrashedBeforeTheyWereRead) {
  Member first(loop, directory.path(), "node-1");
  first.change_settings([](model::Settings& s) { s.dynamic.synchronous_mode = model::SynchronousMode::kOn; });
  first.become_first();
  const int checkpointer = pid_of(first, "checkpointer");
  ::kill(checkpointer, SIGSTOP);
  std::optional<ports::PostgresResult<void>> set;
  boost::asio::co_spawn(loop.io, first.instance().set_sync_names("\"node-2\""), [&](std::exception_ptr, ports::PostgresResult<void> outcome) { set = outcome; });
  loop.until([&] { return first.node().sync_names_pending; });
  ASSERT_TRUE(refreshed(first).sync_names_pending);
  ::kill(checkpointer, SIGKILL);
  loop.until([&] { return set.has_value(); });
  EXPECT_TRUE(*set) << why(*set);
  EXPECT_FALSE(refreshed(first).sync_names_pending);
  EXPECT_NE(pid_of(first, "checkpointer"), checkpointer);
}

// A checkpoint that is spread over minutes holds nobody up: between two writes the checkpointer reads its configuration.
TEST_F(Replication, SynchronousNamesComeIntoForceDuringASpreadCheckpoint) {
  Member first(loop, directory.path(), "node-1");
  first.change_settings([](model::Settings& s) {
    s.dynamic.synchronous_mode = model::SynchronousMode::kOn;
    s.postgresql.parameters["checkpoint_completion_target"] = "0.9";
  });
  first.become_first();
  first.sql("CREATE TABLE filler AS SELECT repeat('x', 500) FROM generate_series(1, 50000)");
  bool has_ended = false;
  const bool is_old = first.node().server_version < 150000;
  std::string backup = is_old ? "SELECT pg_start_backup('test', false, false)" : "SELECT pg_backup_start('test', false)";
  boost::asio::co_spawn(loop.io, [](Conninfo conninfo, std::string sql, bool& ended) -> boost::asio::awaitable<void> {
    auto connection = co_await Connection::open(std::move(conninfo), deadline_in(10s));
    if (connection) (void)co_await (*connection)->query(std::move(sql), deadline_in(100s));
    ended = true;
  }(first.conninfo(), backup, has_ended), [](std::exception_ptr) {});
  const auto has_begun = std::chrono::steady_clock::now() + 500ms;
  loop.until([&] { return std::chrono::steady_clock::now() > has_begun; });
  for (int round = 0; round < 5; ++round) {
    const auto began = std::chrono::steady_clock::now();
    ASSERT_TRUE(loop.run(first.instance().set_sync_names("\"node-2\"")));
    const auto took = std::chrono::duration<double, std::milli>(std::chrono::steady_clock::now() - began).count();
    std::printf("names were in force after %.0f ms, in a spread checkpoint\n", took);
    ASSERT_TRUE(loop.run(first.instance().set_sync_names("")));
  }
  EXPECT_FALSE(has_ended) << "the checkpoint was over too soon to show anything";
}

boost::asio::awaitable<void> commit_once(Conninfo conninfo, bool& done) {
  const Deadline deadline = deadline_in(30s);
  auto connection = co_await Connection::open(std::move(conninfo), deadline);
  if (!connection) co_return;
  std::string sql = "CREATE TABLE committed()";
  done = (co_await (*connection)->query(std::move(sql), deadline)).has_value();
}

// A WAL sender lets commits go when its standby reports, which an idle one does every wal_receiver_status_interval (10 s).
TEST_F(Replication, WaitingCommitsAreConfirmedAtOnceByANewSynchronousStandby) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2");
  first.change_settings([](model::Settings& s) { s.dynamic.synchronous_mode = model::SynchronousMode::kOn; });
  first.become_first();
  second.clone_from(first);
  ASSERT_TRUE(loop.run(first.instance().set_sync_names("\"gone\"")));
  bool committed = false;
  boost::asio::co_spawn(loop.io, commit_once(first.conninfo(), committed), boost::asio::detached);
  loop.until([&] { return first.sql("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'") == "1"; });
  loop.until([&] { return first.sql("SELECT count(*) FROM pg_stat_replication WHERE replay_lsn = pg_current_wal_lsn()") == "1"; });
  ASSERT_FALSE(committed);
  const auto since = std::chrono::steady_clock::now();
  ASSERT_TRUE(loop.run(first.instance().set_sync_names("\"node-2\"")));
  loop.until([&] { return committed; });
  EXPECT_LT(std::chrono::steady_clock::now() - since, 5s);
}

// A fast stop would end their wait, and show them.
TEST_F(Replication, CommitsThatNobodyConfirmedAreNotShownAtTheEnd) {
  Member first(loop, directory.path(), "node-1");
  first.become_first();
  ASSERT_TRUE(loop.run(first.instance().set_sync_names("nobody")));
  bool committed = false;
  boost::asio::co_spawn(loop.io, commit_once(first.conninfo(), committed), boost::asio::detached);
  loop.until([&] {
    return first.sql("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND clock_timestamp() - state_change > '250 ms'") == "1";
  });
  ports::StopRequest request{.mode = ports::StopMode::kFast, .hides_unconfirmed = true};
  const auto stopped = loop.run(first.instance().stop(std::move(request)));
  ASSERT_TRUE(stopped) << why(stopped);
  EXPECT_NE(first.node().control->cluster_state, "shut down");
}

// A change of the settings and one of the names come at any time, also together: the last word of each counts.
TEST_F(Replication, SimultaneousWritesOfTheConfigurationLoseNothing) {
  Member first(loop, directory.path(), "node-1");
  first.change_settings([](model::Settings& s) { s.dynamic.synchronous_mode = model::SynchronousMode::kOn; });
  first.become_first();
  for (int round = 0; round < 30; ++round) {
    const std::string names = fmt::format("\"node-{}\"", round);
    int ended = 0;
    const auto on_end = [&](std::exception_ptr, ports::PostgresResult<void> outcome) {
      EXPECT_TRUE(outcome) << why(outcome);
      ++ended;
    };
    boost::asio::co_spawn(loop.io, first.instance().reload(), on_end);
    boost::asio::co_spawn(loop.io, first.instance().set_sync_names(names), on_end);
    boost::asio::co_spawn(loop.io, first.instance().reload(), on_end);
    loop.until([&] { return ended == 3; });
    ASSERT_THAT(read_text(first.data() + "/postgresql.conf"), HasSubstr(fmt::format("synchronous_standby_names = '{}'", names))) << round;
    ASSERT_EQ(first.sql("SHOW synchronous_standby_names"), names) << round;
  }
}

// Whoever comes after may find a server that does not answer; a reload then must not make commits wait for nobody.
TEST_F(Replication, SynchronousNamesOutliveAnAgentWhoseServerIsSilent) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2");
  first.change_settings([](model::Settings& s) { s.dynamic.synchronous_mode = model::SynchronousMode::kOn; });
  first.become_first();
  second.clone_from(first);
  ASSERT_TRUE(loop.run(first.instance().set_sync_names("\"node-2\"")));
  const pid_t postmaster = first.postmaster();
  ASSERT_EQ(::kill(postmaster, SIGSTOP), 0);  // it accepts no connection
  first.restart_agent();
  EXPECT_TRUE(loop.run(first.instance().attach()));
  EXPECT_TRUE(first.node().query_failed || first.node().is_starting());
  (void)loop.run(first.instance().reload());
  EXPECT_THAT(read_text(first.data() + "/postgresql.conf"), HasSubstr("synchronous_standby_names = '\"node-2\"'"));
  ASSERT_EQ(::kill(postmaster, SIGCONT), 0);
}

// From the request to the first accepted write, as a client sees it: one that tries all the time.
double promote_and_write(Loop& loop, Member& standby) {
  const auto began = std::chrono::steady_clock::now();
  std::optional<ports::PostgresResult<void>> promoted;
  boost::asio::co_spawn(loop.io, standby.instance().promote({}, 10s), [&](std::exception_ptr, ports::PostgresResult<void> outcome) { promoted = outcome; });
  while (!standby.try_sql("CREATE TABLE written_by_" + standby.data().substr(standby.data().rfind('_') + 1) + "()")) {
  }
  const auto took = std::chrono::duration<double, std::milli>(std::chrono::steady_clock::now() - began).count();
  loop.until([&] { return promoted.has_value(); });
  EXPECT_TRUE(*promoted) << why(*promoted);
  return took;
}

TEST_F(Replication, PromotionTakesMillisecondsWhenThePrimaryIsDead) {
  constexpr int kRounds = 10;
  Member first(loop, directory.path(), "node_0");
  first.become_first();
  std::vector<double> times;
  for (int round = 1; round <= kRounds; ++round) {
    Member standby(loop, directory.path(), fmt::format("node_{}", round));
    standby.clone_from(first);
    ::kill(first.postmaster(), SIGKILL);
    loop.until([&] { return !first.node().is_running; });
    times.push_back(promote_and_write(loop, standby));
    EXPECT_EQ(standby.node().role, model::PostgresRole::kPrimary);
    EXPECT_TRUE(standby.node().is_primary);
    EXPECT_EQ(refreshed(standby).timeline.value, 2u);
    EXPECT_FALSE(standby.node().has_recovery_signal);
    standby.stop(ports::StopMode::kImmediate);
    const auto started = loop.run(first.instance().start(model::PostgresRole::kPrimary, std::nullopt, std::nullopt));
    ASSERT_TRUE(started) << why(started);
    first.sql(fmt::format("SELECT pg_drop_replication_slot('node_{}')", round));
  }
  std::sort(times.begin(), times.end());
  std::printf("promotion to first write: median %.0f ms, %.0f to %.0f ms, n=%d\n", times[kRounds / 2], times.front(), times.back(), kRounds);
  RecordProperty("median_ms", std::to_string(times[kRounds / 2]));
  EXPECT_LT(times[kRounds / 2], 1000);
}

TEST_F(Replication, APromotionDoesNotSleepUntilTheNextAttemptToStream) {
  const auto patient = [](model::Settings& settings) { settings.postgresql.parameters["wal_retrieve_retry_interval"] = "5min"; };
  Member first(loop, directory.path(), "node_1"), second(loop, directory.path(), "node_2", patient);
  first.become_first();
  second.clone_from(first);
  first.stop();
  const std::string of_startup = " FROM pg_stat_activity WHERE backend_type = 'startup'";
  wait_for_rows(second, "SELECT wait_event" + of_startup, "RecoveryRetrieveRetryInterval");
  const pid_t startup = std::stoi(second.sql("SELECT pid" + of_startup));
  // As after the reload before a promotion: the request meets a startup process that has asked for a WAL receiver and has none yet.
  ::kill(second.postmaster(), SIGSTOP);
  loop.until([&] { return system::process_stat(second.postmaster())->state == 'T'; });
  ::kill(startup, SIGHUP);
  loop.until([&] { return system::has_pending_signal(second.postmaster(), SIGUSR1); });
  std::optional<ports::PostgresResult<void>> promoted;
  boost::asio::co_spawn(loop.io, second.instance().promote({}, 10s), [&](std::exception_ptr, ports::PostgresResult<void> outcome) { promoted = outcome; });
  loop.until([&] { return second.node().role != model::PostgresRole::kReplica; });
  ::kill(second.postmaster(), SIGCONT);
  loop.until([&] { return promoted.has_value(); });
  EXPECT_TRUE(*promoted) << why(*promoted);
}

// Called off while it works on files, by a caller that takes no exceptions for that, as the agent's tasks.
TEST_F(Replication, APromotionThatWasCalledOffTakesNoFurtherStep) {
  namespace asio = boost::asio;
  Member first(loop, directory.path(), "node_1"), second(loop, directory.path(), "node_2");
  first.become_first();
  second.clone_from(first);
  asio::cancellation_signal cancel;
  const auto task = [&]() -> asio::awaitable<void> {
    co_await asio::this_coro::throw_if_cancelled(false);
    asio::post(loop.io, [&] { cancel.emit(asio::cancellation_type::terminal); });
    (void)co_await second.instance().promote({}, 10s);
  };
  bool has_ended = false;
  asio::co_spawn(loop.io, task(), asio::bind_cancellation_slot(cancel.slot(), [&](std::exception_ptr) { has_ended = true; }));
  loop.until([&] { return has_ended; });
  EXPECT_EQ(second.node().role, model::PostgresRole::kReplica);
  EXPECT_EQ(second.sql("SELECT pg_is_in_recovery()"), "t");
}

TEST_F(Replication, AFormerPrimaryThatWentItsOwnWayIsRewound) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2");
  first.become_first();
  first.sql("CREATE TABLE t(a int)");
  second.clone_from(first);
  // What the standby never gets: it is stopped while the primary goes on.
  second.stop();
  first.sql("INSERT INTO t VALUES (1)");
  ::kill(first.postmaster(), SIGKILL);
  loop.until([&] { return !first.node().is_running; });
  const auto started = loop.run(second.instance().start(model::PostgresRole::kReplica, std::nullopt, std::nullopt));
  ASSERT_TRUE(started) << why(started);
  const auto promoted = loop.run(second.instance().promote({}, 10s));
  ASSERT_TRUE(promoted) << why(promoted);
  second.sql("SELECT pg_create_physical_replication_slot('absent', true)");
  const auto kept_from = second.sql("SELECT restart_lsn FROM pg_replication_slots");
  second.sql("SELECT pg_switch_wal()");
  ASSERT_TRUE(loop.run(second.instance().checkpoint()));
  second.sql("INSERT INTO t VALUES (2)");

  // The crashed primary does not know where it ended: first its recovery, then the comparison.
  const auto recovered = loop.run(first.instance().crash_recovery());
  ASSERT_TRUE(recovered) << why(recovered);
  auto report = loop.run(first.instance().check_divergence(second.as_source(), 3s));
  EXPECT_EQ(report.verdict, model::DivergenceReport::Verdict::kNeedsRewind) << report.says;
  const auto rewound = loop.run(first.instance().rewind(second.as_source()));
  ASSERT_TRUE(rewound) << why(rewound);
  second.sql("SELECT pg_create_physical_replication_slot('node_1', true)");
  first.follow(second);
  wait_for_rows(first, "SELECT string_agg(a::text, ' ') FROM t", "2");
  EXPECT_EQ(first.sql("SELECT restart_lsn FROM pg_replication_slots WHERE slot_name = 'absent'"), kept_from);  // a member that is away finds its WAL here too
  report = loop.run(first.instance().check_divergence(second.as_source(), 3s));
  EXPECT_EQ(report.verdict, model::DivergenceReport::Verdict::kCompatible) << report.says;
}

// Another node may have begun timelines that this one never heard of.
// PostgreSQL would act on that file at its next signal, when this node has no lease any more.
TEST_F(Replication, APromotionThatIsCalledOffWhileItsFileIsWrittenRemovesIt) {
  namespace asio = boost::asio;
  Member first(loop, directory.path(), "node_1"), second(loop, directory.path(), "node_2");
  first.become_first();
  second.clone_from(first);
  const std::string file = second.data() + "/promote";
  // As on a disk that hangs: while we hold a lease on the file, whoever opens it for writing waits.
  const int held = ::open(file.c_str(), O_RDONLY | O_CREAT | O_CLOEXEC, 0600);
  ASSERT_EQ(::fcntl(held, F_SETSIG, SIGURG), 0);
  ASSERT_EQ(::fcntl(held, F_SETLEASE, F_RDLCK), 0);
  asio::cancellation_signal cancel;
  const auto task = [&]() -> asio::awaitable<void> {
    co_await asio::this_coro::throw_if_cancelled(false);
    (void)co_await second.instance().promote({}, 10s);
  };
  bool has_ended = false;
  asio::co_spawn(loop.io, task(), asio::bind_cancellation_slot(cancel.slot(), [&](std::exception_ptr) { has_ended = true; }));
  loop.until([&] { return ::fcntl(held, F_GETLEASE) == F_UNLCK; });
  cancel.emit(asio::cancellation_type::terminal);
  ::close(held);
  loop.until([&] { return has_ended; });
  EXPECT_FALSE(std::filesystem::exists(file));
  EXPECT_EQ(second.sql("SELECT pg_is_in_recovery()"), "t");
}

TEST_F(Replication, APromotionPassesOverTimelinesThatOthersTook) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2"), third(loop, directory.path(), "node-3");
  first.become_first();
  second.clone_from(first);
  third.clone_from(first);
  ::kill(first.postmaster(), SIGKILL);
  loop.until([&] { return !first.node().is_running; });
  const auto promoted = loop.run(second.instance().promote(model::Timeline{4}, 10s));
  ASSERT_TRUE(promoted) << why(promoted);
  EXPECT_EQ(refreshed(second).timeline.value, 4u);
  EXPECT_EQ(*loop.run(second.instance().newest_timeline()), model::Timeline{4});

  // A standby of before asks for the history of each timeline between.
  second.sql("SELECT pg_create_physical_replication_slot('node_3', true)");
  const auto followed = loop.run(third.instance().follow_by_reload(second.as_upstream(third)));
  ASSERT_TRUE(followed) << why(followed);
  second.sql("CREATE TABLE t AS SELECT 1 AS a");
  wait_for_rows(third, "SELECT a FROM t", "1");
  third.stop();
  third.follow(second);
  second.sql("INSERT INTO t VALUES (2)");
  wait_for_rows(third, "SELECT count(*) FROM t", "2");
}

// The second of them renames the file that a standby of before is sent to.
TEST_F(Replication, AStandbyThatWasAwayForTwoPromotionsStreamsAgain) {
  const auto archives = [](model::Settings& settings) {
    settings.postgresql.parameters["archive_mode"] = "on";
    settings.postgresql.parameters["archive_command"] = "true";
  };
  Member first(loop, directory.path(), "node-1", archives), second(loop, directory.path(), "node-2", archives), third(loop, directory.path(), "node-3", archives),
      away(loop, directory.path(), "node-4", archives);
  first.become_first();
  for (Member* standby : {&second, &third, &away}) standby->clone_from(first);
  away.stop();
  first.sql("CREATE TABLE begun AS SELECT 1 AS a");  // the first timeline ends within a file
  for (Member* standby : {&second, &third}) wait_for_rows(*standby, "SELECT a FROM begun", "1");
  const auto replace = [&](Member& lost, Member& by) {
    ::kill(lost.postmaster(), SIGKILL);
    loop.until([&] { return !lost.node().is_running; });
    const auto promoted = loop.run(by.instance().promote({}, 10s));
    ASSERT_TRUE(promoted) << why(promoted);
  };
  replace(first, second);
  second.sql("SELECT pg_create_physical_replication_slot('node_3', true)");
  ASSERT_TRUE(loop.run(third.instance().follow_by_reload(second.as_upstream(third))));
  second.sql("CREATE TABLE t AS SELECT 1 AS a");
  wait_for_rows(third, "SELECT a FROM t", "1");
  replace(second, third);

  third.sql("SELECT pg_create_physical_replication_slot('node_4', true)");
  away.follow(third);
  wait_for_rows(away, "SELECT a FROM t", "1");
}

// As when two nodes that cannot hear each other are promoted.
TEST_F(Replication, TimelinesOfOneNumberAreToldApart) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2"), third(loop, directory.path(), "node-3");
  first.become_first();
  second.clone_from(first);
  third.clone_from(first);
  first.sql("CREATE TABLE t(a int)");
  wait_for_rows(second, "SELECT count(*) FROM t", "0");
  wait_for_rows(third, "SELECT count(*) FROM t", "0");
  ::kill(first.postmaster(), SIGKILL);
  loop.until([&] { return !first.node().is_running; });
  for (Member* member : {&second, &third}) {
    ASSERT_TRUE(loop.run(member->instance().promote({}, 10s)));
    ASSERT_TRUE(loop.run(member->instance().checkpoint()));
    EXPECT_EQ(refreshed(*member).timeline.value, 2u);
  }
  second.sql("INSERT INTO t SELECT 2 FROM generate_series(1, 1000)");
  third.sql("INSERT INTO t SELECT 3 FROM generate_series(1, 2000)");

  second.stop();
  const std::string reads = "pg_read_binary_file(text, bigint, bigint, boolean)";
  third.sql("ALTER FUNCTION " + reads + " RENAME TO quick; CREATE FUNCTION pg_catalog." + reads + " RETURNS bytea LANGUAGE sql AS 'SELECT NULL::bytea FROM pg_sleep(60)'");
  auto report = loop.run(second.instance().check_divergence(third.as_source(), 3s));
  EXPECT_EQ(report.verdict, model::DivergenceReport::Verdict::kUnknown) << "a leader that is too slow proves nothing: " << report.says;
  third.sql("DROP FUNCTION " + reads + "; ALTER FUNCTION quick(text, bigint, bigint, boolean) RENAME TO pg_read_binary_file");
  report = loop.run(second.instance().check_divergence(third.as_source(), 3s));
  EXPECT_EQ(report.verdict, model::DivergenceReport::Verdict::kNeedsCopy) << report.says;
  const auto started = loop.run(second.instance().start(model::PostgresRole::kReplica, std::nullopt, std::nullopt));
  ASSERT_TRUE(started) << why(started);
  report = loop.run(second.instance().check_divergence(third.as_source(), 3s));
  EXPECT_EQ(report.verdict, model::DivergenceReport::Verdict::kNeedsCopy) << report.says;
}

// It is asked for its position as a standby, and for its timeline as a primary.
TEST_F(Replication, AStandbyThatIsPromotedWhileItIsComparedGetsNoVerdict) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2");
  first.become_first();
  second.clone_from(first);
  ASSERT_FALSE(refreshed(second).is_primary);
  second.sql("ALTER SYSTEM SET recovery_end_command = 'sleep 1'");
  second.sql("ALTER SYSTEM SET pre_auth_delay = 3");
  second.sql("SELECT pg_reload_conf(), pg_sleep(0.3), pg_promote(false)");
  const auto report = loop.run(second.instance().check_divergence(first.as_source(), 10s));
  EXPECT_EQ(report.verdict, model::DivergenceReport::Verdict::kUnknown) << report.says;
}

TEST_F(Replication, APromotionThatWasNeverSignalledLeavesASoundStandby) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2");
  first.become_first();
  second.clone_from(first);
  second.stop();
  ASSERT_TRUE(make_stand_ins(second.data(), model::Timeline{1}, model::Timeline{4}));
  EXPECT_EQ(newest_history_file(second.data()), model::Timeline{3});
  second.follow(first);
  EXPECT_EQ(newest_history_file(second.data()), model::Timeline{});
  first.sql("CREATE TABLE t AS SELECT 1 AS a");
  wait_for_rows(second, "SELECT a FROM t", "1");
}

// Of a primary that led for a moment, and that this standby heard of: the leader knows nothing of it.
TEST_F(Replication, AStoppedStandbyFollowsThoughItKnowsOfAnAbandonedTimeline) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2"),
      third(loop, directory.path(), "node-3");
  first.become_first();
  second.clone_from(first);
  third.clone_from(first);
  first.sql("CREATE TABLE t AS SELECT 1 AS a");
  wait_for_rows(second, "SELECT a FROM t", "1");
  wait_for_rows(third, "SELECT a FROM t", "1");
  third.stop();
  write_file(third.data() + "/pg_wal/00000002.history", "1\t0/1000000\tno recovery target specified\n");
  ::kill(first.postmaster(), SIGKILL);
  loop.until([&] { return !first.node().is_running; });
  ASSERT_TRUE(loop.run(second.instance().promote(model::Timeline{3}, 10s)));
  ASSERT_TRUE(loop.run(second.instance().checkpoint()));
  second.sql("SELECT pg_create_physical_replication_slot('node_3', true)");
  second.sql("INSERT INTO t VALUES (2)");

  const auto report = loop.run(third.instance().check_divergence(second.as_source(), 3s));
  EXPECT_EQ(report.verdict, model::DivergenceReport::Verdict::kCompatible) << report.says;
  third.follow(second);
  wait_for_rows(third, "SELECT count(*) FROM t", "2");
}

// Another agent may look at it before it streams: the control file of a standby does not tell that it was a primary.
TEST_F(Replication, AFormerPrimaryIsKnownUntilItStreams) {
  Member first(loop, directory.path(), "node-1");
  first.become_first();
  first.stop();
  const auto started = loop.run(first.instance().start(model::PostgresRole::kReplica, std::nullopt, std::nullopt));
  ASSERT_TRUE(started) << why(started);
  EXPECT_TRUE(first.node().may_have_own_wal);
  first.restart_agent();
  ASSERT_TRUE(loop.run(first.instance().attach()));
  EXPECT_TRUE(first.node().may_have_own_wal);
  const auto forgotten = loop.run(first.instance().forget_own_wal());
  ASSERT_TRUE(forgotten) << why(forgotten);
  EXPECT_FALSE(first.node().may_have_own_wal);
  first.restart_agent();
  ASSERT_TRUE(loop.run(first.instance().attach()));
  EXPECT_FALSE(first.node().may_have_own_wal);
}

TEST_F(Replication, ACleanSwitchoverNeedsNoRewind) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2");
  first.become_first();
  second.clone_from(first);
  ports::StopRequest request{.mode = ports::StopMode::kFast, .checkpoint_first = true, .limit = 20s};
  const auto stopped = loop.run(first.instance().stop(std::move(request)));
  ASSERT_TRUE(stopped) << why(stopped);
  loop.until([&] { return refreshed(second).lsn >= stopped->last; });
  ASSERT_TRUE(loop.run(second.instance().promote({}, 10s)));
  ASSERT_TRUE(loop.run(second.instance().checkpoint()));
  const auto report = loop.run(first.instance().check_divergence(second.as_source(), 3s));
  EXPECT_EQ(report.verdict, model::DivergenceReport::Verdict::kCompatible) << report.says;
  second.sql("SELECT pg_create_physical_replication_slot('node_1', true)");
  first.follow(second);
  ASSERT_TRUE(loop.run(second.instance().read_history(model::Timeline{2})));
  const auto history = second.node().history;
  ASSERT_EQ(history->timeline, model::Timeline{2});
  ASSERT_EQ(history->lines.size(), 1u);
  EXPECT_EQ(history->lines.front().timeline.value, 1u);
}

TEST_F(Replication, ARewindThatCannotWorkSaysSo) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2");
  first.become_first();
  second.clone_from(first);
  second.stop();
  write_file(second.data() + "/global/pg_control", "nothing that PostgreSQL could read");
  const auto rewound = loop.run(second.instance().rewind(first.as_source()));
  ASSERT_FALSE(rewound);
  EXPECT_TRUE(rewound.error().impossible) << why(rewound);
}

// As after a rewind whose agent or source died in the middle.
TEST_F(Replication, HalfRewoundDataNeverStartsAndIsCopiedAnew) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2");
  first.become_first();
  second.clone_from(first);
  second.stop();
  ASSERT_TRUE(mark_rewinding(second.data()));

  const auto started = loop.run(second.instance().start(model::PostgresRole::kReplica, first.as_upstream(second), std::nullopt));
  ASSERT_FALSE(started);
  EXPECT_THAT(why(started), HasSubstr("is inconsistent after an interrupted rewind"));
  const auto report = loop.run(second.instance().check_divergence(first.as_source(), 3s));
  EXPECT_EQ(report.verdict, model::DivergenceReport::Verdict::kNeedsRewind) << report.says;
  EXPECT_FALSE(loop.run(second.instance().crash_recovery()));
  first.stop();
  const auto in_vain = loop.run(second.instance().rewind(first.as_source()));
  ASSERT_FALSE(in_vain);
  EXPECT_FALSE(in_vain.error().impossible) << why(in_vain);
  EXPECT_EQ(second.node().data_directory, model::DataDirectory::kPresent) << "it may be the last copy, and untouched";
  EXPECT_TRUE(is_half_rewound(second.data()));

  ASSERT_TRUE(loop.run(first.instance().start(model::PostgresRole::kPrimary, std::nullopt, std::nullopt)));
  const auto copied = loop.run(second.instance().rewind(first.as_source()));
  ASSERT_TRUE(copied) << why(copied);
  second.follow(first);
  EXPECT_FALSE(is_half_rewound(second.data()));
}

// A data directory that is a mount point of its own usually has a parent that the database user cannot write to.
TEST_F(Replication, ARewindIsKnownWhereNothingCanBeWrittenBesideTheData) {
  const std::string data = directory.path() + "/closed/data";
  std::filesystem::create_directories(data);
  ::chmod((directory.path() + "/closed").c_str(), 0500);
  const bool has_attributes = ::setxattr(data.c_str(), "user.test", "1", 1, 0) == 0;
  EXPECT_FALSE(is_half_rewound(data));
  // Where there is no place for the mark, pg_rewind must not run.
  ASSERT_EQ(mark_rewinding(data).has_value(), has_attributes);
  EXPECT_EQ(is_half_rewound(data), has_attributes);
  ASSERT_TRUE(unmark_rewinding(data));
  EXPECT_FALSE(is_half_rewound(data));
  ::chmod((directory.path() + "/closed").c_str(), 0700);
}

TEST_F(Replication, OldDataStaysUntilItsReplacementIsComplete) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2");
  first.become_first();
  second.clone_from(first);
  second.stop();
  write_file(second.data() + "/base/mark", "old");
  second.change_settings([](model::Settings& s) { s.postgresql.basebackup = {"--slot=missing"}; });
  const auto failed = loop.run(second.instance().clone({first.as_source()}, {}));
  ASSERT_FALSE(failed);
  EXPECT_THAT(failed.error().what, HasSubstr("pg_basebackup"));
  EXPECT_EQ(read_text(second.data() + "/base/mark"), "old");
  second.change_settings([](model::Settings& s) { s.postgresql.basebackup.clear(); });
  std::vector<std::string> reports;
  const auto cloned = loop.run(second.instance().clone({first.as_source()}, [&](std::string text) { reports.push_back(std::move(text)); }));
  ASSERT_TRUE(cloned) << why(cloned);
  EXPECT_EQ(read_text(second.data() + "/base/mark"), "");
  ASSERT_FALSE(reports.empty());
  EXPECT_THAT(reports.front(), HasSubstr(" of "));
  second.follow(first);
}

TEST_F(Replication, MemberSlotsFollowTheCluster) {
  Member first(loop, directory.path(), "node-1");
  first.become_first();
  first.sql("SELECT pg_create_physical_replication_slot('stranger', true)");
  ASSERT_TRUE(loop.run(first.instance().refresh(2s)));
  auto view = std::make_shared<model::Cluster>();
  view->leader = model::LeaderKey{.name = model::MemberName("node-1")};
  for (const char* name : {"node-1", "node-2", "node-3"}) view->members[model::MemberName(name)].name = model::MemberName(name);
  first.change_settings([](model::Settings& s) {
    s.dynamic.slots["reporting"] = boost::json::object{{"type", "physical"}};
    s.dynamic.slots["events"] = boost::json::object{{"type", "logical"}, {"database", "postgres"}, {"plugin", "test_decoding"}};
    s.postgresql.parameters["wal_level"] = "logical";
  });
  ASSERT_TRUE(loop.run(first.instance().restart(std::nullopt)));
  view->status.slots["node_2"] = model::Lsn{1};  // the store has not just lost its content
  const auto synced = loop.run(first.instance().sync_slots(view));
  ASSERT_TRUE(synced) << why(synced);
  EXPECT_EQ(first.sql("SELECT string_agg(slot_name, ' ' ORDER BY slot_name) FROM pg_replication_slots"), "events node_2 node_3 reporting");
}

TEST_F(Replication, ALogicalSlotIsCopiedToAStandby) {
  const auto logical = [](model::Settings& s) {
    s.postgresql.parameters["wal_level"] = "logical";
    s.dynamic.slots["events"] = boost::json::object{{"type", "logical"}, {"database", "postgres"}, {"plugin", "test_decoding"}};
  };
  Member first(loop, directory.path(), "node-1", logical), second(loop, directory.path(), "node-2", logical);
  first.become_first();
  first.sql("SELECT pg_create_logical_replication_slot('events', 'test_decoding')");
  first.sql("CREATE TABLE changed (id int); INSERT INTO changed VALUES (1)");
  second.clone_from(first);
  const auto position = model::parse_lsn(first.sql("SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = 'events'"));
  auto view = std::make_shared<model::Cluster>();
  view->leader = model::LeaderKey{.name = model::MemberName("node-1")};
  for (const char* name : {"node-1", "node-2"}) view->members[model::MemberName(name)].name = model::MemberName(name);
  view->status.slots["events"] = *position;
  ASSERT_TRUE(loop.run(second.instance().sync_slots(view)));
  ASSERT_EQ(second.node().slots_to_copy, std::vector<std::string>{"events"});
  const auto copied = loop.run(second.instance().copy_logical_slots(first.as_source(), {"events"}));
  ASSERT_TRUE(copied) << why(copied);
  EXPECT_EQ(second.sql("SELECT plugin FROM pg_replication_slots WHERE slot_name = 'events'"), "test_decoding");
  // Its consumer has nothing yet, and what it needs is older than the copy.
  second.sql("SELECT pg_promote()");
  EXPECT_EQ(second.sql("SELECT count(*) FROM pg_logical_slot_get_changes('events', NULL, NULL) WHERE data LIKE '%INSERT%'"), "1");
}

TEST_F(Replication, NoStandbyIsRestartedForASlotOfAnotherPlugin) {
  const auto logical = [](model::Settings& s) {
    s.postgresql.parameters["wal_level"] = "logical";
    s.dynamic.slots["events"] = boost::json::object{{"type", "logical"}, {"database", "postgres"}, {"plugin", "pgoutput"}};
  };
  Member first(loop, directory.path(), "node-1", logical), second(loop, directory.path(), "node-2", logical);
  first.become_first();
  first.sql("SELECT pg_create_logical_replication_slot('events', 'test_decoding')");
  second.clone_from(first);
  const pid_t postmaster = second.postmaster();
  const auto copied = loop.run(second.instance().copy_logical_slots(first.as_source(), {"events"}));
  ASSERT_FALSE(copied);
  EXPECT_THAT(copied.error().what, HasSubstr("a different database or plugin"));
  EXPECT_EQ(second.postmaster(), postmaster);
}

// Transactions that were under way where decoding begins, and one that still is: without knowing them the copy leaves out what
// is committed until the last of them has ended.
TEST_F(Replication, ACopiedLogicalSlotMissesNothing) {
  const auto logical = [](model::Settings& s) {
    s.postgresql.parameters["wal_level"] = "logical";
    s.postgresql.parameters["max_prepared_transactions"] = "5";
    s.dynamic.slots["events"] = boost::json::object{{"type", "logical"}, {"database", "postgres"}, {"plugin", "test_decoding"}};
  };
  const std::string consume = "SELECT count(*) FROM pg_logical_slot_get_changes('events', NULL, NULL)";
  Member first(loop, directory.path(), "node-1", logical), second(loop, directory.path(), "node-2", logical);
  first.become_first();
  first.sql("CREATE TABLE changed (id int)");
  second.clone_from(first);
  first.sql("SELECT pg_create_logical_replication_slot('events', 'test_decoding')");
  first.sql("BEGIN; INSERT INTO changed VALUES (1); PREPARE TRANSACTION 'early'");
  first.sql("CHECKPOINT");
  first.sql(consume);
  first.sql("BEGIN; INSERT INTO changed VALUES (2); PREPARE TRANSACTION 'late'");
  first.sql("COMMIT PREPARED 'early'");
  first.sql("CHECKPOINT");
  first.sql(consume);
  first.sql("INSERT INTO changed VALUES (3)");
  const auto copied = loop.run(second.instance().copy_logical_slots(first.as_source(), {"events"}));
  ASSERT_TRUE(copied) << why(copied);
  second.sql("SELECT pg_promote()");
  second.sql("INSERT INTO changed VALUES (4)");
  EXPECT_EQ(second.sql("SELECT string_agg(substring(data from '[0-9]+$'), ' ') FROM pg_logical_slot_get_changes('events', NULL, NULL) WHERE data LIKE '%INSERT%'"), "3 4");
}

// It may lead while another one is away or far behind.
TEST_F(Replication, ACopyHasTheWalThatOthersNeed) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2");
  first.become_first();
  first.sql("SELECT pg_create_physical_replication_slot('absent', true)");
  const auto kept_from = first.sql("SELECT restart_lsn FROM pg_replication_slots WHERE slot_name = 'absent'");
  const auto file = first.sql("SELECT pg_walfile_name(restart_lsn) FROM pg_replication_slots WHERE slot_name = 'absent'");
  for (int i = 0; i < 3; ++i) first.sql("CREATE TABLE IF NOT EXISTS t (a int); INSERT INTO t VALUES (1); SELECT pg_switch_wal()");
  first.sql("CHECKPOINT");
  second.clone_from(first);
  EXPECT_EQ(second.sql("SELECT restart_lsn FROM pg_replication_slots WHERE slot_name = 'absent'"), kept_from);
  EXPECT_EQ(second.sql(fmt::format("SELECT (pg_stat_file('pg_wal/{}')).size", file)), "16777216");
}

TEST_F(Replication, LowerLimitsOnAStandbyAreRaisedAndReported) {
  Member first(loop, directory.path(), "node-1"), second(loop, directory.path(), "node-2", [](model::Settings& s) {
    s.postgresql.parameters["max_connections"] = "30";
  });
  first.become_first();
  second.clone_from(first);
  EXPECT_EQ(second.sql("SHOW max_connections"), "50");
  ASSERT_TRUE(second.node().pending_restart.contains("max_connections"));
  EXPECT_EQ(second.node().pending_restart.at("max_connections").second, "30");
}

TEST_F(Replication, AChangeThatNeedsARestartIsReported) {
  Member first(loop, directory.path(), "node-1");
  first.become_first();
  first.change_settings([](model::Settings& s) {
    s.postgresql.parameters["max_connections"] = "60";
    s.postgresql.parameters["shared_buffers"] = "32MB";
    s.postgresql.parameters["work_mem"] = "5MB";
  });
  loop.until([&] { return first.node().pending_restart.size() == 2; });
  EXPECT_EQ(first.node().pending_restart.at("shared_buffers"), std::pair(std::string("16MB"), std::string("32MB")));
  EXPECT_EQ(first.node().pending_restart.at("max_connections"), std::pair(std::string("50"), std::string("60")));
  EXPECT_EQ(first.sql("SHOW work_mem"), "5MB");
  ASSERT_TRUE(loop.run(first.instance().restart(std::nullopt)));
  EXPECT_TRUE(first.node().pending_restart.empty());
  EXPECT_EQ(first.sql("SHOW shared_buffers"), "32MB");
}

}  // namespace
}  // namespace matriarch::postgres::real
