// What the end of a server's log tells of its troubles.
#include "postgres/process/server_log.hpp"

#include <gtest/gtest.h>

#include <random>

#include "postgres/formats/log_formats.hpp"

namespace matriarch::postgres {
namespace {

TEST(ServerLog, NamesTheReasonWithItsHint) {
  EXPECT_EQ(
      complaint_in(
          "2026-07-01 10:00:00.123 UTC [7] FATAL:  could not map anonymous shared memory: Cannot allocate memory\n"
          "2026-07-01 10:00:00.123 UTC [7] HINT:  This error usually means too much.\n"
          "2026-07-01 10:00:00.124 UTC [7] LOG:  database system is shut down\n"),
      "FATAL:  could not map anonymous shared memory: Cannot allocate memory HINT:  This error usually means too "
      "much.");
  EXPECT_EQ(complaint_in("PANIC:  could not write to file \"pg_wal/xlogtemp.9\": No space left on device\n"),
            "PANIC:  could not write to file \"pg_wal/xlogtemp.9\": No space left on device");
  EXPECT_EQ(complaint_in(""), "");
  EXPECT_EQ(
      complaint_in("LOG:  invalid IP mask\nFATAL:  could not load pg_hba.conf\nLOG:  database system is shut down\n"),
      "FATAL:  could not load pg_hba.conf LOG:  invalid IP mask");
}

TEST(ServerLog, WhatOnlyFollowsIsNoReason) {
  EXPECT_EQ(complaint_in("FATAL:  could not access file \"nothing\"\n"
                         "FATAL:  the database system is starting up\n"
                         "HINT:  Try again.\n"
                         "FATAL:  terminating connection due to administrator command\n"
                         "FATAL:  password authentication failed for user \"x\"\n"),
            "FATAL:  could not access file \"nothing\"");
}

TEST(ServerLog, AStandbyTellsWhyItReceivesNothing) {
  EXPECT_EQ(complaint_about_streaming_in("FATAL:  could not start WAL streaming: ERROR:  requested starting point "
                                         "0/6000000 on timeline 1 is not in this server's history\n"
                                         "DETAIL:  This server's history forked from timeline 1 at 0/5FFFFF0.\n"
                                         "FATAL:  role \"app\" does not exist\n"
                                         "FATAL:  terminating walreceiver process due to administrator command\n"),
            "FATAL:  could not start WAL streaming: ERROR:  requested starting point 0/6000000 on timeline 1 is not in "
            "this server's history "
            "DETAIL:  This server's history forked from timeline 1 at 0/5FFFFF0.");
}

TEST(ServerLog, OldTroublesAndTextsOfClientsAreNone) {
  const std::string removed =
      "FATAL:  could not receive data from WAL stream: ERROR:  requested WAL segment 0001 has already been removed\n";
  EXPECT_TRUE(tells_of_missing_wal(complaint_about_streaming_in(removed)));
  EXPECT_EQ(complaint_about_streaming_in(
                removed +
                "LOG:  started streaming WAL from primary at 0/1\nFATAL:  terminating walreceiver due to timeout\n"),
            "");
  EXPECT_EQ(complaint_about_streaming_in("FATAL:  no pg_hba.conf entry for host \"x\", user \"" + removed +
                                         "\"\nSTATEMENT:  SELECT '" + removed + "'\n"),
            "");
}

TEST(ServerLog, NoLineOfAStatementIsAReason) {
  EXPECT_EQ(complaint_in("LOG:  duration: 1200 ms  statement: SELECT '\n\tFATAL:  secret'\nQUERY:  'FATAL:  secret'\n"),
            "");
}

TEST(ServerLog, VerboseTranslatedAndNewerMessagesAreRead) {
  EXPECT_EQ(complaint_in("[7] FATALE:  53100: spazio esaurito\n[7] POSIZIONE:  f, x.c:1\n[8] FATALE:  57P03: in "
                         "avvio\n[8] DETTAGLI:  non ancora\n"),
            "FATAL:  spazio esaurito");
  EXPECT_EQ(complaint_in("[7] ВАЖНО:  нет места\n[7] ПОДСКАЗКА:  диск\n"), "FATAL:  нет места HINT:  диск");
  const std::string of_18 = "FATAL:  streaming replication receiver \"n2\" could not connect to the primary server: no";
  EXPECT_EQ(complaint_about_streaming_in(of_18), of_18);
}

TEST(ServerLog, JsonlogIsReadFromTheFirstWholeRecord) {
  EXPECT_EQ(plain_from_jsonlog(R"(sage":"cut"}
{"error_severity":"FATAL","state_code":"53100","message":"no \"room\"","hint":"Make some."}
{"error_severity":"FATAL","state_code":"28P01","message":"a client"}
{"error_sev)"),
            "FATAL:  no \"room\"\nHINT:  Make some.\n");
}

TEST(ServerLog, CsvlogIsReadWhereverItIsCutAndWhateverClientsWrite) {
  const auto record = [](const std::string& rest) {
    return "2026-07-01 10:00:00.123 UTC,\"a,b\",,7,,1.7,1,,2026-07-01 10:00:00 UTC,,0," + rest + ",,,,,,,,\"\"\n";
  };
  const std::vector<std::string> parts{"\"\"", ",", "\n", "x", "FATAL:  y"};
  std::mt19937 dice(1);
  for (int round = 0; round < 1000; ++round) {
    std::string text;
    while (dice() % 8 != 0) text += parts[dice() % parts.size()];
    const std::string other = record("ERROR,42601,\"" + text + "\",");
    std::string log = other.substr(dice() % other.size());
    log.append(record(R"(FATAL,53100,"no ""room"", here","At all.")"))
        .append(other)
        .append(other, 0, dice() % other.size());
    ASSERT_EQ(complaint_in(plain_from_csvlog(log)), "FATAL:  no \"room\", here DETAIL:  At all.") << log;
  }
}

}  // namespace
}  // namespace matriarch::postgres
