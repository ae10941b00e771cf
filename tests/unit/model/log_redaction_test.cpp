// What a report may have of PostgreSQL's log.
#include "model/log_redaction.hpp"

#include <gmock/gmock.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

namespace matriarch::model {
namespace {

TEST(LogRedaction, KeepsWhatTheServerSaysOfItself) {
  const std::string log =
      "[7] LOG:  checkpoint starting: time\n[7] FATAL:  no \"room\"\n[7] DETAIL:  At all.\n[7] HINT:  Make some.\n"
      "host matriarch[3]: INFO: promoted\n";
  EXPECT_EQ(stderr_without_statements(log), log);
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
            "T [7] LOG:  [left out]\n");
  EXPECT_EQ(stderr_without_statements("[7] LOG:  starting\n[8] PANIC:  bad page\n[8] CONTEXT:  WAL redo\n"),
            "[7] LOG:  starting\n[8] PANIC:  bad page\n[8] CONTEXT:  [left out]\n");
}

TEST(LogRedaction, TakesOnlyTheMessageOfARecord) {
  EXPECT_EQ(csvlog_without_statements("2030-03-04 10:00:00.123 UTC,app,shop,7,,1.7,1,,,,0,ERROR,23505,"
                                      "\"duplicate key \"\"k\"\"\",secret,,,,,secret\n"),
            "2030-03-04 10:00:00.123 UTC [7] app@shop ERROR:  duplicate key [left out]\n");
  EXPECT_EQ(
      jsonlog_without_statements(
          R"({"timestamp":"T","pid":7,"error_severity":"FATAL","message":"no room","application_name":"secret"})"),
      "T [7] FATAL:  no room\n");
}

// As Linux does it: the writer goes on at the end of a page, after others have written.
RC_GTEST_PROP(LogRedaction, NoPieceOfATornStatementStays, ()) {
  std::string message = "[7] app@shop LOG:  duration: 1.0 ms  statement: ";
  const auto size = *rc::gen::inRange<std::size_t>(4'100, 20'000);
  const auto word = *rc::gen::element<std::string>("secret ", "secret\n\t", "'secret: 1', ");
  while (message.size() < size) message += word;
  message += "\n";
  const std::string others = "[8] FATAL:  no room\n[9] LOG:  checkpoint starting\n12:00 P00   WARN: it is slow\n";
  std::string log;
  for (std::size_t at = 0; at < message.size(); at += 4'096) log += message.substr(at, 4'096) + others;
  const std::string kept = stderr_without_statements(log);
  RC_ASSERT(!kept.contains("ecret") && !kept.contains("secre"));
  RC_ASSERT(kept.ends_with(others));
}

TEST(LogRedaction, KeepsAnyLineOfAnotherProgramWhereNothingCanBeTorn) {
  const std::string log = "[7] LOG:  starting\nSegmentation fault\n";
  EXPECT_EQ(stderr_without_statements(log), log);
}

RC_GTEST_PROP(LogRedaction, NoStatementCanPassForAMessage, ()) {
  std::string log = *rc::gen::element<std::string>("[7] LOG:  duration: 1.0 ms  statement: ", "[7] STATEMENT:  ");
  const auto part = rc::gen::element<std::string>("\n\t", "FATAL:  ", "LOG:  ", "HINT:  ", "secret", " ", "\"");
  for (const std::string& one : *rc::gen::container<std::vector<std::string>>(part)) log += one;
  RC_ASSERT(!stderr_without_statements(log).contains("secret"));
}

}  // namespace
}  // namespace matriarch::model
