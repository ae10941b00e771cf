// What a report may have of PostgreSQL's log.
#include "model/log_redaction.hpp"

#include <gmock/gmock.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

namespace matriarch::model {
namespace {

TEST(LogRedaction, KeepsWhatTheServerSaysOfItself) {
  for (const std::string message :
       {"LOG:  checkpoint starting: immediate force wait", "LOG:  redo starts at 0/2000028",
        "LOG:  checkpoint complete: wrote 3 buffers (0.0%); 0 WAL file(s) added, 0 removed, 1 recycled; write=0.001 s",
        "LOG:  started streaming WAL from primary at 0/3000000 on timeline 2",
        "LOG:  server process (PID 77) was terminated by signal 11: Segmentation fault",
        R"(LOG:  restored log file "000000010000000000000003" from archive)",
        R"(PANIC:  could not write to file "pg_wal/xlogtemp.77": No space left on device)",
        R"(FATAL:  could not access file "pg_cron": No such file or directory)", "HINT:  Check free disk space."}) {
    const std::string line = "2030-03-04 10:00:00.123 UTC [7] " + message + "\n";
    EXPECT_EQ(stderr_without_statements(line), line);
  }
}

TEST(LogRedaction, KeepsTheLinesOfKnownProgramsAndNoOthers) {
  const std::string known =
      "2030-03-04T10:00:00.123456+0000 db1 matriarch[3]: 2030-03-04 10:00:00,123 INFO: promoted\n"
      "2030-03-04T10:00:00.123456+0000 db1 matriarch[3]: guardian: fenced\n"
      "2030-03-04T10:00:00.123456+0000 db1 systemd[1]: Started matriarch.service.\n"
      "2030-03-04 10:00:00.123 P00   WARN: it is slow\nERROR: [082]: WAL segment was not archived\n";
  EXPECT_EQ(stderr_without_statements(known), known);
  for (const char* line :
       {"+ curl -u secret", "secret INFO: x",
        "2030-03-04T10:00:00.123456+0000 db1 matriarch[3]:     2030-03-04 10:00:00,123 INFO: secret"})
    EXPECT_EQ(stderr_without_statements(line), "[left out]\n");
}

// As with log_error_verbosity = terse and a prefix without the user.
TEST(LogRedaction, LeavesOutWhatNothingMarksAsAUsersText) {
  for (const char* line :
       {"[7] LOG:  cron job 1 starting: secret", R"([7] LOG:  parameter "app.key" changed to "secret")",
        "user=a,db=b LOG:  durée : 1.0 ms, instruction : secret", "[7] FATAL:  secret", "[7] PANIC:  secret",
        "[7] LOG:  checkpoint starting: secret", "[7] LOG:  redo starts at 4111222233334444",
        R"([7] ERROR:  could not open file "/secret" for reading)", "app=secret [7] LOG:  shutting down",
        "[7] FATAL:  out of memory\n[7] DETAIL:  secret"}) {
    EXPECT_THAT(stderr_without_statements(line), testing::Not(testing::ContainsRegex("secret|4111")));
  }
}

TEST(LogRedaction, LeavesOutStatementsAndValuesWhateverThePrefix) {
  for (const char* line : {"LOG:  duration: 1200.1 ms  statement: secret", "LOG:  Dauer: 1200.1 ms  Anweisung: secret",
                           "LOG:  statement: secret", "LOG:  execute <unnamed>: secret", "STATEMENT:  secret",
                           "DETAIL:  Failed process was running: secret", "ERROR:  syntax error at or near \"secret\"",
                           "CONTEXT:  COPY t, line 1: secret", "ANFRAGE:  SELECT 'FATAL:  secret'",
                           "app@shop ERROR:  card secret declined", "ERROR:  out of range: secret",
                           "app@shop ERROR:  canceling order of secret", "WARNING:  odd customer secret",
                           "app@shop FATAL:  invalid input: secret", "app@shop LOG:  secret",
                           "app@shop WARNING:  secret", "matriarch[3]:         secret"}) {
    EXPECT_THAT(stderr_without_statements(std::string("[7] ") + line),
                testing::AllOf(testing::Not(testing::HasSubstr("secret")), testing::EndsWith("[left out]\n")));
  }
}

// Parallel workers, subscriptions' triggers and scheduled jobs have no user in their prefix.
TEST(LogRedaction, LeavesOutWhatCodeSaysInAWorker) {
  for (const char* log : {"[7] LOG:  secret\n[7] CONTEXT:  PL/pgSQL function f() line 1 at RAISE\n",
                          "[7] LOG:  secret\n\tmore\n[7] DETAIL:  x\n[7] HINT:  y\n[7] ZUSAMMENHANG:  f()\n",
                          "[7] LOG:  secret\n[7] STATEMENT:  SELECT f()\n",
                          "[7] FATAL:  secret\n[7] DETAIL:  secret\n[7] CONTEXT:  processing remote data\n",
                          "[7] FATAL:  invalid input: secret\n[7] DETAIL:  secret\n[7] STATEMENT:  SELECT f()\n"}) {
    EXPECT_THAT(stderr_without_statements(log), testing::Not(testing::HasSubstr("secret")));
  }
  EXPECT_EQ(csvlog_without_statements("2030-03-04 10:00:00.123 UTC,,,7,,1.7,1,,,,0,LOG,00000,secret,,,,,f(),\n"),
            "2030-03-04 10:00:00.123 UTC [7] LOG:  [left out]\n");
  EXPECT_EQ(jsonlog_without_statements(
                R"({"timestamp":"T","pid":7,"error_severity":"LOG","message":"secret","statement":"secret"})"),
            "[7] LOG:  [left out]\n");
  EXPECT_EQ(stderr_without_statements("[8] PANIC:  invalid checkpoint record\n[8] CONTEXT:  WAL redo\n"),
            "[8] PANIC:  invalid checkpoint record\n[8] CONTEXT:  [left out]\n");
}

TEST(LogRedaction, TakesOnlyTheMessageOfARecord) {
  EXPECT_EQ(csvlog_without_statements("2030-03-04 10:00:00.123 UTC,app,shop,7,,1.7,1,,,,0,ERROR,23505,"
                                      "\"duplicate key \"\"k\"\"\",secret,,,,,secret\n"),
            "2030-03-04 10:00:00.123 UTC [7] app@shop ERROR:  duplicate key [left out]\n");
  EXPECT_EQ(
      jsonlog_without_statements(
          R"({"timestamp":"T","pid":7,"error_severity":"FATAL","message":"out of memory","application_name":"secret"})"),
      "[7] FATAL:  out of memory\n");
}

// As Linux does it: the writer goes on at the end of a page, after others have written.
RC_GTEST_PROP(LogRedaction, NoPieceOfATornStatementStays, ()) {
  std::string message = "[7] app@shop LOG:  duration: 1.0 ms  statement: ";
  const auto size = *rc::gen::inRange<std::size_t>(4'100, 20'000);
  const auto word = *rc::gen::element<std::string>("secret ", "secret\n\t", "'secret: 1', ");
  while (message.size() < size) message += word;
  message += "\n";
  const std::string others = "[8] FATAL:  out of memory\n[9] LOG:  shutting down\nP00   WARN: it is slow\n";
  std::string log;
  for (std::size_t at = 0; at < message.size(); at += 4'096) log += message.substr(at, 4'096) + others;
  const std::string kept = stderr_without_statements(log);
  RC_ASSERT(!kept.contains("ecret") && !kept.contains("secre"));
  RC_ASSERT(kept.ends_with(others));
}

RC_GTEST_PROP(LogRedaction, NoStatementCanPassForAMessage, ()) {
  std::string log = *rc::gen::element<std::string>("[7] LOG:  duration: 1.0 ms  statement: ", "[7] STATEMENT:  ");
  const auto part = rc::gen::element<std::string>("\n\t", "FATAL:  ", "LOG:  ", "HINT:  ", "secret", " ", "\"");
  for (const std::string& one : *rc::gen::container<std::vector<std::string>>(part)) log += one;
  RC_ASSERT(!stderr_without_statements(log).contains("secret"));
}

}  // namespace
}  // namespace matriarch::model
