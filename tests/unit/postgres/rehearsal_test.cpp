#include <gmock/gmock.h>

#include <random>

#include "postgres/formats/login_error.hpp"
#include "postgres/rehearsal/compared_settings.hpp"
#include "postgres/rehearsal/held_wal.hpp"
#include "postgres/rehearsal/logins.hpp"
#include "postgres/rehearsal/trial.hpp"

namespace matriarch::postgres {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

std::string said_in(const ProbeFindings& findings) {
  return findings.empty() ? "" : findings.front().says;
}

TEST(LoginError, OfTwoAttemptsTheOneCountsThatPgHbaLetThrough) {
  const std::string failed = "connection to server at \"db2\", port 5432 failed: ", place = "LOCATION:  f, auth.c:1\n";
  const std::string password = failed + "ВАЖНО:  28P01: wrong\n" + place,
                    hba = failed + "FATAL:  28000: no entry\n" + place;
  EXPECT_EQ(read_login_error(password).what, failed + "ВАЖНО:  wrong");
  EXPECT_EQ(read_login_error(password + hba).sqlstate, kWrongPassword);
  EXPECT_EQ(read_login_error(hba + password).sqlstate, kWrongPassword);
  EXPECT_EQ(causes_in(read_login_error(hba + hba).what), "no entry");
  EXPECT_EQ(read_login_error(failed + "Connection refused\n").sqlstate, "");
}

TEST(LoginError, AnyTextGivesOneLineAndAWholeCodeOrNone) {
  const std::array pieces{":  ",       "28P01", ": ", "\n", ";", "LOCATION", "connection to server",
                          " failed: ", "\xff",  "5"};
  for (unsigned seed = 0; seed < 2000; ++seed) {
    std::mt19937 random(seed);
    std::string text;
    while (random() % 20 != 0) text += pieces.at(random() % pieces.size());
    const LoginError error = read_login_error(text);
    ASSERT_THAT(error.sqlstate.size(), testing::AnyOf(0U, 5U)) << seed;
    ASSERT_EQ(causes_in(error.what).find('\n'), std::string::npos) << seed;
  }
}

TEST(Rehearsal, RepeatsOnlyWhatMayPassAndThatEverMoreRarely) {
  const auto attempts_in_a_minute = [](bool wants_retry) {
    Trial trial;
    int attempts = 0;
    for (Trial::Moment now(1h); now < Trial::Moment(1h + 1min); now += 100ms) {
      if (!trial.is_due("the same", now)) continue;
      ++attempts;
      trial.begin("the same", now);
      trial.end(Probed{.wants_retry = wants_retry}, now);
    }
    return attempts;
  };
  EXPECT_EQ(attempts_in_a_minute(false), 1);
  EXPECT_EQ(attempts_in_a_minute(true), 4);
}

TEST(Rehearsal, WhatIsOverdueIsUnknown) {
  const Trial::Moment start(1h);
  Trial trial;
  const auto is_unknown_after = [&](std::chrono::seconds time) {
    RehearsalReport report(start + time);
    report.add(trial, kChecksOfLogins);
    return boost::json::serialize(report.document()).contains("unknown");
  };
  EXPECT_TRUE(is_unknown_after(0s));
  trial.end(Probed{}, start);
  EXPECT_FALSE(is_unknown_after(62s));
  EXPECT_TRUE(is_unknown_after(70s));
  trial.begin("reload", start + 10s);
  EXPECT_FALSE(is_unknown_after(11s));
  EXPECT_TRUE(is_unknown_after(20s));
}

TEST(Rehearsal, LogsInOnlyWhereThisMemberMayHaveTo) {
  model::Settings settings{.name = model::MemberName("me")};
  model::Cluster cluster;
  for (const std::string name : {"me", "peer", "reports", "stopped"}) {
    cluster.members[model::MemberName(name)] = {.conn_url = "postgres://" + name,
                                                .state = name == "stopped" ? name : "running"};
  }
  cluster.members[model::MemberName("reports")].tags.custom["nofailover"] = true;
  const auto tried = [&](bool can_be_rewound) {
    std::string text;
    for (const auto& target : login_targets(settings, cluster, can_be_rewound))
      text += target.source.name.text + (target.needs_rewind ? "+rewind " : " ");
    return text;
  };
  EXPECT_EQ(tried(true), "peer ");
  settings.postgresql.use_pg_rewind = true;
  EXPECT_EQ(tried(false), "peer ");
  settings.tags.custom["replicatefrom"] = "reports";
  EXPECT_EQ(tried(true), "peer+rewind reports ");
  settings.dynamic.standby_cluster = model::StandbyClusterSettings{.host = "far"};
  cluster.leader = model::LeaderKey{.name = model::MemberName("peer")};
  EXPECT_EQ(tried(true), "peer reports ");
  cluster.members[model::MemberName("peer")].replication_state = "streaming";
  EXPECT_EQ(tried(true), "peer reports the primary site ");
}

TEST(HeldWal, AnArchiverThatWasIdleOrIsBusyIsSound) {
  EXPECT_EQ(said_in(judge_archiver({.files = 1, .oldest_waits = 1s, .since_last_success = 9h})), "");
  EXPECT_EQ(said_in(judge_archiver({.files = 90, .oldest_waits = 45s, .since_last_success = 1s})), "");
  EXPECT_THAT(said_in(judge_archiver({.files = 90, .oldest_waits = 61s, .since_last_success = 1s})),
              HasSubstr("slowly"));
  EXPECT_THAT(said_in(judge_archiver({.files = 1, .oldest_waits = 31s, .since_last_success = 9h})), HasSubstr("hangs"));
}

TEST(HeldWal, ACopyOfASlotIsNamedOnlyIfItStaysBehindItsOriginal) {
  constexpr std::uint64_t kGigabyte = 1U << 30U;
  Status status{.in_recovery = true, .replayed = {4 * kGigabyte}};
  status.slots.emplace_back().name = "feed";
  status.slots.back().restart_lsn = {kGigabyte};
  EXPECT_THAT(said_in(slots_holding_wal(status, kGigabyte, nullptr)), HasSubstr("3072 MB of WAL for slot feed"));
  EXPECT_EQ(said_in(slots_holding_wal(status, 8 * kGigabyte, nullptr)), "");
  model::StatusKey published;
  published.slots["feed"] = {kGigabyte};
  EXPECT_EQ(said_in(slots_holding_wal(status, kGigabyte, &published)), "");
  published.slots["feed"] = status.replayed;
  EXPECT_NE(said_in(slots_holding_wal(status, kGigabyte, &published)), "");
}

std::string as_compared(const std::string& name, const FileSetting& setting, const std::string& key = "key") {
  return boost::json::serialize(model::encode(compared_settings({{name, setting}}, {}, key)));
}

TEST(ComparedSettings, SpellingMakesNoDifference) {
  EXPECT_EQ(as_compared("work_mem", {"8192", "integer", "kB"}), R"({"work_mem":{"value":"8MB"}})");
  EXPECT_EQ(as_compared("work_mem", {"4MB", "integer", "kB", "4096"}), R"({"work_mem":{}})");
  EXPECT_EQ(as_compared("jit", {"False", "bool"}), as_compared("jit", {"off", "bool"}));
  EXPECT_EQ(as_compared("archive_mode", {"always", "enum"}), as_compared("archive_mode", {"on", "enum"}));
  EXPECT_EQ(as_compared("search_path", {"\"a\", b", "string"}), as_compared("search_path", {"a,b", "string"}));
}

TEST(ComparedSettings, FreeTextCanNeitherBeReadNorGuessed) {
  const FileSetting secret{.value = "hunter2", .is_altered = true};
  EXPECT_THAT(as_compared("app.jwt", secret), testing::Not(HasSubstr("hunter2")));
  EXPECT_NE(as_compared("app.jwt", secret), as_compared("app.jwt", secret, "another key"));
  EXPECT_NE(as_compared("app.jwt", secret), as_compared("app.jwt", {.value = "hunter3", .is_altered = true}));
  EXPECT_EQ(as_compared("primary_conninfo", secret), "{}");
}

}  // namespace
}  // namespace matriarch::postgres
