#include "checks/judgement.hpp"

#include <gmock/gmock.h>

#include "checks/consumers.hpp"
#include "checks/migration.hpp"
#include "checks/offers.hpp"
#include "checks/words.hpp"
#include "ctl/context.hpp"
#include "ctl/showing/status_report.hpp"
#include "model/harms.hpp"
#include "model/json_fields.hpp"
#include "model/timestamp.hpp"
#include "unit/ctl/healthy_facts.hpp"

namespace matriarch::ctl {
namespace {

using namespace sample;
using testing::HasSubstr;

TEST(UnkeptSlots, AreThoseThatNobodyCopies) {
  model::PhysicalOrLogicalSlot slot{.name = "feed", .logical = true, .database = "shop", .plugin = "pgoutput", .active = true};
  Facts facts = healthy();
  const auto remedy = [&](const char* configuration) {
    facts.cluster.config->document = object(configuration);
    member(facts, "pg-a").live.logical_slots = std::vector{slot};
    const auto unkept = find_unkept_slots(facts);
    return unkept.empty() ? "" : checks::advice_from(unkept.front().remedy, "matriarch", "orders", "").action;
  };
  EXPECT_EQ(remedy("{}"), R"(matriarch edit-config orders -s 'slots.feed={type: logical, database: "shop", plugin: "pgoutput"}')");
  EXPECT_EQ(remedy(R"({"slots":{"feed":{"database":"shop","plugin":"pgoutput"}}})"), "");
  EXPECT_NE(remedy(R"({"slots":{"feed":{"database":"other","plugin":"pgoutput"}}})"), "");
  EXPECT_EQ(remedy(R"({"ignore_slots":[{"plugin":"pgoutput"}]})"), "");
  EXPECT_THAT(remedy(R"({"permanent_slots":{"barman":{}}})"), HasSubstr("'permanent_slots.feed="));
  slot.name = "pg_16390_sync_16384_7405219873312204410";
  EXPECT_EQ(remedy("{}"), "");
  slot.name = "feed";
  slot.active = false;
  EXPECT_NE(remedy("{}"), "");
  EXPECT_EQ(remedy(R"({"matriarch":{"keep_logical_slots":false}})"), "");
  EXPECT_THAT(remedy(R"({"postgresql":{"use_slots":false}})"), HasSubstr("use_slots=true -s 'slots.feed="));
  slot.failover = true;
  member(facts, "pg-b").live.logical_slots.emplace();
  EXPECT_THAT(remedy("{}"), HasSubstr("sync_replication_slots=on"));
  member(facts, "pg-b").live.logical_slots->push_back(slot);
  EXPECT_EQ(remedy("{}"), "");
}

TEST(Migration, GoesOneAtATimeAndThePrimaryLast) {
  Facts facts = healthy();
  const auto waits = [&](const char* name) { return why_must_wait(facts, name, Software::kPatroni); };
  EXPECT_THAT(left_to_move(facts, Software::kPatroni), testing::ElementsAre("pg-b", "pg-c", "pg-a"));
  EXPECT_THAT(waits("pg-a"), HasSubstr("is migrated last: first run this command on pg-b, pg-c"));
  EXPECT_EQ(waits("pg-b"), "");
  facts.cluster.config->document["matriarch"] = {{"migration", "pg-c"}};
  EXPECT_THAT(waits("pg-b"), HasSubstr("pg-c is being migrated"));
  member(facts, "pg-c").live = {};
  EXPECT_EQ(waits("pg-c"), "") << "one that does not work may go back";
  EXPECT_NE(why_must_wait(facts, "pg-c", Software::kMatriarch), "");
  facts.cluster.config->document.erase("matriarch");
  EXPECT_THAT(waits("pg-b"), HasSubstr("pg-c"));
}

TEST(Migration, IsRefusedWhereWaitingWouldNotHelp) {
  Facts facts = healthy();
  EXPECT_EQ(why_cannot_move(facts, "pg-a"), "");
  for (const char* name : {"pg-b", "pg-c"}) member(facts, name).stored.tags.custom["nofailover"] = true;
  EXPECT_THAT(why_cannot_move(facts, "pg-a"), HasSubstr("no other member can be promoted"));
  facts.cluster.failover = model::FailoverKey{.scheduled_at = facts.at};
  EXPECT_THAT(why_cannot_move(facts, "pg-b"), HasSubstr("flush switchover"));
}

TEST(Migration, InAPauseAMemberMustHaveSeenIt) {
  Facts facts = healthy();
  facts.cluster.config->document["pause"] = true;
  EXPECT_THAT(why_must_wait(facts, "pg-a", Software::kPatroni), HasSubstr("has not seen the pause"));
  member(facts, "pg-a").stored.paused = true;
  EXPECT_EQ(why_must_wait(facts, "pg-a", Software::kPatroni), "");
}

TEST(Offers, EndWhenTheyAreTakenOrDeclined) {
  Facts facts = healthy();
  const auto names = [&] {
    std::vector<std::string_view> found;
    for (const Offer& offer : offers_for(facts, "matriarch")) found.push_back(offer.name);
    return found;
  };
  EXPECT_THAT(names(), testing::ElementsAre("takeover", "protected_commits", "derived_parameters", "warm_cache", "log_files", "dead_clients", "backups"));
  facts.cluster.config->document = object(R"({"matriarch":{"failover":{"takeover":false},"protect_commits":true,"derive_parameters":false,"warm_cache":false,"server_log_size":0,"dead_client_after":0}})");
  EXPECT_THAT(names(), testing::ElementsAre("backups"));
  for (const char* logs_elsewhere : {R"({"matriarch":{"values":"{}"}})", R"({"postgresql":{"parameters":{"logging_collector":"on"}}})"}) {
    facts.cluster.config->document = object(logs_elsewhere);
    EXPECT_THAT(names(), testing::Not(testing::Contains("log_files"))) << logs_elsewhere;
  }
  member(facts, "pg-b").live.is_matriarch = false;
  EXPECT_THAT(names(), testing::IsEmpty());
}

TEST(Judgement, NamesTheWorstFirst) {
  struct {
    const char* expected;
    std::function<void(Facts&)> break_it;
  } const rows[] = {
      {"OK", [](Facts&) {}},
      {"SPLIT two_primaries", [](Facts& f) { member(f, "pg-b").live = member(f, "pg-a").live; }},
      {"DOWN no_leader_key", [](Facts& f) { f.cluster.leader.reset(); }},
      {"DOWN leader_unreachable", [](Facts& f) { member(f, "pg-a").live = {.error = "connection refused"}; }},
      {"DOWN leader_not_running", [](Facts& f) { member(f, "pg-a").live.state = "starting"; }},
      {"DOWN leader_in_recovery", [](Facts& f) { member(f, "pg-a").live.in_recovery = true; }},
      {"RISK no_candidate", [](Facts& f) { for (const char* name : {"pg-b", "pg-c"}) member(f, name).stored.tags.custom["nofailover"] = true; }},
      {"RISK store_unreachable", [](Facts& f) { f.store_error = "refused"; }},
      {"RISK store_takes_no_writes", [](Facts& f) { member(f, "pg-b").live.write_refusal = "database space exceeded"; }},
      {"WARN slot_not_kept", [](Facts& f) { member(f, "pg-a").live.logical_slots.emplace().push_back({.name = "feed", .logical = true, .active = true}); }},
      {"WARN slot_not_made", [](Facts& f) { member(f, "pg-a").live.logical_slots.emplace(); f.cluster.config->document["slots"] = object(R"({"feed":{"database":"a","plugin":"b"}})"); }},
      {"RISK system_identifiers_differ", [](Facts& f) { member(f, "pg-b").live.system_id = "1"; }},
      {"RISK store_voter_silent", [](Facts& f) { f.store_members = StoreMembers{.answered = true, .has_leader = true, .voters = 3, .silent_voters = {"pg-c (h:7400)"}}; }},
      {"RISK no_candidate", [](Facts& f) { f.store_members = StoreMembers{.answered = true, .has_leader = true, .voters = 1}; }},
      {"WARN store_member_silent", [](Facts& f) { f.store_members = StoreMembers{.answered = true, .has_leader = true, .voters = 3, .silent_others = {"pg-c (h:7400)"}}; }},
      {"RISK configuration_refused", [](Facts& f) { f.cluster.config->document["ttl"] = "abc"; }},
      {"WARN configuration_doubtful", [](Facts& f) { f.cluster.config->document["synchronous_node_count"] = "abc"; }},
      {"RISK no_connections", [](Facts& f) { member(f, "pg-a").live.takes_no_connections_for = 12; }},
      {"RISK failsafe_active", [](Facts& f) { member(f, "pg-a").live.failsafe = true; }},
      {"WARN member_unreachable", [](Facts& f) { member(f, "pg-c").live = {.error = "timed out"}; }},
      {"WARN not_streaming", [](Facts& f) { member(f, "pg-c").live.replication_state = ""; }},
      {"WARN commits_unprotected", [](Facts& f) { f.cluster.config->document["matriarch"] = object(R"({"protect_commits":true})"); }},
      {"RISK consumer_ahead", [](Facts& f) { member(f, "pg-a").live.logical_slots.emplace().push_back({.name = "feed", .logical = true, .confirmed_flush_lsn = {9}, .resumed_from = {9}}); }},
      {"WARN lacks_slots", [](Facts& f) { member(f, "pg-c").stored.notes.lacks_slots = "changes"; }},
      {"WARN not_compared", [](Facts& f) { member(f, "pg-c").live.cannot_compare = "password authentication failed"; }},
      {"WARN timeline_differs", [](Facts& f) { member(f, "pg-c").live.timeline = 7; }},
      {"WARN pending_restart", [](Facts& f) { member(f, "pg-c").live.pending_restart = true; }},
      {"WARN certificate_ends", [](Facts& f) { member(f, "pg-b").live.certificates = model::field_at<std::vector<model::CertificateStatus>>(object(R"({"certificates":[{"use":"api","due":false},{"use":"store","file":"/c","ends":"2030-03-05","seconds_left":9.5,"due":true}]})"), "certificates"); }},
      {"RISK certificate_ended", [](Facts& f) { member(f, "pg-b").live.certificates = model::field_at<std::vector<model::CertificateStatus>>(object(R"({"certificates":[{"use":"store","file":"/c","ends":"2030-03-01","seconds_left":-9.5,"due":true}]})"), "certificates"); }},
      {"WARN paused", [](Facts& f) { f.cluster.config->document["pause"] = true; }},
      {"WARN no_sync_standby", [](Facts& f) { f.cluster.config->document["synchronous_mode"] = true; }},
      {"WARN mixed_versions", [](Facts& f) { member(f, "pg-c").live.server_version = 150005; }},
      {"RISK agent_stuck", [](Facts& f) { member(f, "pg-c").live.decision_age = std::chrono::minutes(1); }},
      {"RISK member_without_store", [](Facts& f) { member(f, "pg-c").live.reaches_store = false; }},
      {"RISK commits_wait", [](Facts& f) { member(f, "pg-a").live.commits_wait_for = 3; }},
      {"OK", [](Facts& f) { member(f, "pg-a").live.commits_wait_for = 0.5; }},
      {"RISK store_ended", [](Facts& f) { member(f, "pg-c").live.store_ended = "the disk is full"; }},
      {"RISK two_clusters", [](Facts& f) { f.store_members->other_cluster = {"pg-d"}; }},
      {"WARN store_disk_nearly_full", [](Facts& f) { f.store_members->all = {{.name = "pg-c", .disk_trouble = "93 % full"}}; }},
      {"WARN site_misspelt", [](Facts& f) { for (auto& m : f.members) m.stored.data["site"] = m.name == "pg-a" ? "Fra" : "fra"; }},
      {"WARN diverged", [](Facts& f) { member(f, "pg-c").live.needs_copy = true; }},
      {"SPLIT two_primaries", [](Facts& f) { f.strays = {{.name = "pg-d", .live = member(f, "pg-a").live}}; }},
      {"WARN store_disk_slow", [](Facts& f) { f.store_members->slow_write_ms = 900; }},
      {"WARN unknown", [](Facts& f) { member(f, "pg-c").live.own_error = "timed out"; }},
      {"OK", [](Facts& f) { member(f, "pg-c").stored.tags.custom["nostream"] = true; member(f, "pg-c").live.replication_state = "in archive recovery"; }},
      {"WARN not_streaming", [](Facts& f) { member(f, "pg-c").stored.tags.custom["nostream"] = true; member(f, "pg-c").live.replication_state = ""; }},
      {"OK", [](Facts& f) { auto& late = member(f, "pg-c").live; late.replay_delayed = true; late.replication_state = ""; late.timeline = 7; f.cluster.status.slots["pg_c"] = late.received; }},
      {"WARN not_streaming", [](Facts& f) { auto& late = member(f, "pg-c").live; late.replay_delayed = true; late.replication_state = ""; }},
      {"WARN mixed_versions", [](Facts& f) { member(f, "pg-c").live.server_version = 160001; }},
      {"DOWN leader_unreachable", [](Facts& f) { f.store_error = "no majority"; member(f, "pg-a").live = member(f, "pg-b").live = {}; }},
      {"UNKNOWN store_unreachable", [](Facts& f) { f.store_error = "refused"; for (auto& m : f.members) m.live = {}; }},
  };
  for (const auto& row : rows) {
    auto facts = healthy();
    row.break_it(facts);
    EXPECT_EQ(verdict(facts), row.expected);
  }
}

Verdict state_of_check(const Facts& facts, std::string_view name) {
  const auto results = judge(facts, "matriarch", Depth::kDoctor).results;
  return std::ranges::find(results, name, [](const Result& result) { return result.check->name; })->state;
}

TEST(Judgement, SpeaksOfNoDelayedTakeoverInAPause) {
  auto facts = healthy();
  auto& document = facts.cluster.config->document;
  document = object(R"({"synchronous_mode":true,"matriarch":{"failover":{"takeover":true,"takeover_after":"1h"}}})");
  EXPECT_EQ(state_of_check(facts, "no_takeover"), Verdict::kWarn);
  document["pause"] = true;
  EXPECT_EQ(state_of_check(facts, "no_takeover"), Verdict::kOk);
}

TEST(Judgement, CallsUnknownWhatAMemberCannotTell) {
  auto facts = healthy();
  EXPECT_EQ(state_of_check(facts, "disk_trouble"), Verdict::kOk);
  member(facts, "pg-b").live.own_version = "0.2.0";
  member(facts, "pg-c").live.is_matriarch = false;
  EXPECT_EQ(state_of_check(facts, "disk_trouble"), Verdict::kUnknown);
  EXPECT_EQ(state_of_check(facts, "mixed_agents"), Verdict::kWarn);
  EXPECT_THAT(status_text(facts, judge(facts, "matriarch"), {}), testing::ContainsRegex("unknown  .*pg-c runs Patroni"));
}

TEST(Judgement, PromisesNoFailoverThatCannotHappen) {
  auto facts = healthy();
  EXPECT_TRUE(judge(facts, "matriarch").failover_is_ready);
  facts.store_members->voters = 2;
  EXPECT_FALSE(judge(facts, "matriarch").failover_is_ready);
  EXPECT_EQ(state_of_check(facts, "store_few_voters"), Verdict::kWarn);
  facts = healthy();
  facts.cluster.config->document["pause"] = true;
  EXPECT_FALSE(judge(facts, "matriarch").failover_is_ready);
}

TEST(Judgement, NamesWhoCanNeverBeSynchronous) {
  auto facts = healthy();
  facts.cluster.config->document["synchronous_mode"] = true;
  member(facts, "pg-c").stored.name = model::MemberName("pg,c");
  EXPECT_EQ(state_of_check(facts, "never_synchronous"), Verdict::kWarn);
}

TEST(Judgement, NamesDataThatWentBack) {
  auto facts = healthy();
  facts.cluster.config->document["synchronous_mode"] = true;
  facts.cluster.sync = {.leader = model::MemberName("pg-a"), .voters = {model::MemberName("pg-b")}};
  facts.cluster.status.slots["pg_b"] = model::Lsn{7012876328};
  EXPECT_TRUE(judge(facts, "matriarch").candidates[0].eligible());
  member(facts, "pg-b").live.received = member(facts, "pg-b").live.replayed = model::Lsn{7012876320};
  const auto candidate = judge(facts, "matriarch").candidates.back();
  EXPECT_FALSE(candidate.eligible());
  EXPECT_EQ(candidate.name, "pg-b");
  EXPECT_THAT(candidate.gates.back().says, HasSubstr("restored from an older copy"));
}

TEST(Judgement, WeighsCandidates) {
  auto facts = healthy();
  member(facts, "pg-b").live.received = member(facts, "pg-b").live.replayed = model::Lsn{7012876328 - 2 * 1048576};
  auto judgement = judge(facts, "matriarch");
  ASSERT_EQ(judgement.candidates.size(), 2u);
  EXPECT_EQ(judgement.candidates[0].name, "pg-c");
  EXPECT_EQ(judgement.candidates[0].loss_bytes, 0u);
  EXPECT_FALSE(judgement.candidates[1].eligible());
  EXPECT_EQ(judgement.candidates[1].gates.back().says, "2 MB behind the primary's last known position (maximum_lag_on_failover is 1 MB)");
  facts.cluster.config->document["synchronous_mode"] = true;
  facts.cluster.sync = {.leader = model::MemberName("pg-a"), .voters = {model::MemberName("pg-b")}};
  judgement = judge(facts, "matriarch");
  EXPECT_EQ(judgement.candidates[0].name, "pg-b") << "the lag limit is not for a synchronous standby";
  EXPECT_TRUE(judgement.candidates[0].eligible());
  EXPECT_FALSE(judgement.candidates[1].eligible());
}

// As between two steps of a move: its PostgreSQL serves on, and a failover would make a second primary.
TEST(Judgement, AdvisesNoFailoverInPause) {
  auto facts = healthy();
  facts.cluster.config->document["pause"] = true;
  member(facts, "pg-a").live = {};
  const auto next = judge(facts, "matriarch").next();
  ASSERT_EQ(next.size(), 2u);
  EXPECT_EQ(next[1], "start the agent on pg-a again: the cluster is paused, so that PostgreSQL may still be running and accepting writes");
}

TEST(Judgement, AdvisesInAPauseToStartOnlyThePrimaryThatLedLast) {
  auto facts = healthy();
  facts.cluster.config->document["pause"] = true;
  facts.cluster.leader.reset();
  facts.cluster.history = model::HistoryKey{.lines = {{.timeline = {7}, .new_leader = "pg-b"}}};
  for (const char* name : {"pg-a", "pg-b"}) {
    static_cast<model::MemberState&>(member(facts, name).live) = {.state = "stopped", .role = "primary", .troubles = {{model::TroubleKind::kEnded, "FATAL: its last words"}}};
  }
  const auto next = judge(facts, "matriarch").next();
  EXPECT_THAT(next, testing::Contains(HasSubstr("restart orders pg-b")));
  EXPECT_THAT(next, testing::Not(testing::Contains(HasSubstr("restart orders pg-a"))));
}

TEST(Judgement, NamesTheVersionThatUpgradeMinorDemands) {
  auto facts = healthy();
  member(facts, "pg-c").live.server_version = 150099;
  EXPECT_THAT(judge(facts, "matriarch").next(), testing::ElementsAre(HasSubstr("upgrade-minor orders --to 15.99 ")));
  member(facts, "pg-c").live.server_version = 160001;
  EXPECT_THAT(judge(facts, "matriarch").next(), testing::ElementsAre(HasSubstr("the primary's major version")));
}

TEST(Judgement, NamesAMemberThatIsHeldWithoutAnOperation) {
  auto facts = healthy();
  facts.held = {"pg-d"};
  EXPECT_EQ(verdict(facts), "WARN member_held");
  EXPECT_THAT(judge(facts, "matriarch").next(), testing::ElementsAre(HasSubstr("on pg-d: stop the service")));
}

TEST(Judgement, AdvisesToRestartThePrimaryFirstForALoweredLimit) {
  const auto steps_for = [](const char* new_value) {
    auto facts = healthy();
    for (auto& one : facts.members) one.live.pending_restart = true;
    auto& live = member(facts, "pg-a").live;
    live.document["pending_restart_reason"] = {{"max_connections", {{"old_value", "100"}, {"new_value", new_value}}}};
    live.waits_for_lower_limit = checks::read_answer(live.document, {}).waits_for_lower_limit;
    return judge(facts, "matriarch").next();
  };
  EXPECT_THAT(steps_for("200"), testing::ElementsAre("matriarch rolling-restart orders"));
  EXPECT_THAT(steps_for("50"), testing::ElementsAre(HasSubstr("matriarch restart orders pg-a "), "matriarch restart orders --role replica --pending"));
}

TEST(Judgement, AdvisesTheSourcesLimitInAStandbyCluster) {
  auto facts = healthy();
  facts.cluster.config->document["standby_cluster"] = {{"host", "source"}};
  member(facts, "pg-b").live.pending_restart = member(facts, "pg-b").live.waits_for_lower_limit = true;
  EXPECT_THAT(judge(facts, "matriarch").next(), testing::Contains(HasSubstr("use the source cluster's value")));
}

TEST(Judgement, AdvisesAShorterLoopWaitForAWatchdogThatCannotWaitForIt) {
  auto facts = healthy();
  member(facts, "pg-c").live.watchdog_failed = true;
  EXPECT_THAT(judge(facts, "matriarch").next(), testing::ElementsAre(HasSubstr("its watchdog device")));
  facts.cluster.config->document = object(R"({"ttl": 30, "loop_wait": 22, "retry_timeout": 4})");
  EXPECT_THAT(judge(facts, "matriarch").next(), testing::Contains(HasSubstr("lower loop_wait")));
}

TEST(Judgement, ProposesNoMoreRestartsAfterAFailedOne) {
  for (const char* state : {"start failed", "starting", "stopped"}) {
    auto facts = healthy();
    member(facts, "pg-b").live.pending_restart = true;
    member(facts, "pg-c").live.state = state;
    member(facts, "pg-c").live.troubles = {{model::TroubleKind::kEnded, "FATAL: no"}};
    EXPECT_THAT(judge(facts, "matriarch").next(), testing::ElementsAre(HasSubstr("restart orders pg-c "))) << state;
  }
}

TEST(Judgement, PromisesNothingWhereNoCommitWaits) {
  auto facts = healthy();
  facts.cluster.config->document = object(R"({"synchronous_mode":true,"postgresql":{"parameters":{"synchronous_commit":"local"}}})");
  facts.cluster.sync = {.leader = model::MemberName("pg-a"), .voters = {model::MemberName("pg-b")}};
  EXPECT_THAT(judge(facts, "matriarch").promise("commits").text, HasSubstr("synchronous_commit is local, so commits do not wait for a standby"));
  member(facts, "pg-a").live.synchronous_commit = "off";
  EXPECT_THAT(judge(facts, "matriarch").promise("commits").text, HasSubstr("synchronous_commit is off"));
}

TEST(StatusReport, OfAHealthyClusterIsShort) {
  auto facts = healthy();
  facts.cluster.history = model::HistoryKey{.lines = {{model::Timeline{7}, model::Lsn{1}, "", "2030-02-20T23:41:57+00:00", "pg-a"}}};
  EXPECT_EQ(status_text(facts, judge(facts, "matriarch"), {{"10:00:00", "pg-a", "promoted", "term=5"}}),
            "orders  OK       primary pg-a since 2030-02-20 23:41:57 UTC (11 d)   PostgreSQL 15.4   TL 8   embedded ok 1 ms\n"
            "  writes   possible on pg-a (lease valid for another 1.6 s)\n"
            "  commits  replication is asynchronous, so a failover loses every commit that the new primary has not received\n"
            "  failover ready: pg-b (0 B behind), then pg-c (0 B behind); waits for the lease to expire, ttl 30 s; writes would resume in about 31 s\n"
            "  others   not configured: logical slots, subscriptions, routers, backups, DR site\n"
            "  MEMBER  ROLE     STATE      BEHIND  NOTES\n"
            "  pg-a    primary  running    -\n"
            "  pg-b    standby  streaming  0 B\n"
            "  pg-c    standby  streaming  0 B\n"
            "  events   10:00:00  pg-a  promoted  term=5\n");
}

TEST(StatusReport, OfAnOutageSaysWhatToDo) {
  auto facts = healthy();
  facts.cluster.leader.reset();
  member(facts, "pg-a").live = {.error = "connection refused"};
  const auto text = status_text(facts, judge(facts, "matriarch"), {});
  EXPECT_THAT(text, HasSubstr("orders  DOWN     no leader "));
  EXPECT_THAT(text, HasSubstr("  problem  no member holds the leader key\n           pg-a is unreachable: connection refused\n"));
  EXPECT_THAT(text, HasSubstr("  writes   not possible\n"));
  EXPECT_THAT(text, HasSubstr("  next     1. matriarch why-no-leader orders\n           2. matriarch failover orders --candidate pg-b        "
                              "(if no standby is promoted automatically within ttl; may lose 0 B, plus what the primary wrote after its last report)\n"));
}

TEST(StatusReport, AfterAPowerCutProposesNoFailoverThatLosesCommits) {
  auto facts = healthy();
  facts.cluster.leader.reset();
  facts.cluster.config->document["synchronous_mode"] = true;
  facts.cluster.sync = {.leader = model::MemberName("pg-a"), .voters = {model::MemberName("pg-c")}};
  member(facts, "pg-a").live = {.error = "connection refused"};
  member(facts, "pg-b").live.is_complete = member(facts, "pg-c").live.is_complete = false;
  member(facts, "pg-c").live.received.value += 64'000;
  const auto text = status_text(facts, judge(facts, "matriarch"), {});
  EXPECT_THAT(text, HasSubstr("wait: pg-c is promoted automatically"));
  EXPECT_THAT(text, testing::Not(HasSubstr("--candidate")));
  EXPECT_EQ(facts.bytes_behind(member(facts, "pg-b")), 64'000u);
}

TEST(StatusReport, WithoutAStoreThePrimaryIsStillOne) {
  auto facts = healthy();
  facts.store_kind = "consul";
  facts.store_error = "Permission denied";
  facts.store_refuses = true;
  facts.cluster.leader.reset();
  member(facts, "pg-a").view.role = model::MemberRole::kReplica;
  const auto text = status_text(facts, judge(facts, "matriarch"), {});
  EXPECT_THAT(text, HasSubstr("pg-a    primary "));
  EXPECT_THAT(text, HasSubstr("consul denies access: Permission denied\n"));
  EXPECT_THAT(text, HasSubstr("correct the credentials or token for consul"));
  EXPECT_THAT(text, testing::Not(testing::AnyOf(HasSubstr("no WAL source"), HasSubstr("restore consul to service"))));
}

TEST(Judgement, MissesTheLastStandby) {
  auto facts = healthy();
  facts.store_kind = "consul";
  facts.members.resize(1);
  facts.cluster.status.retain_slots = {"pg_a"};
  EXPECT_EQ(verdict(facts), "OK");
  facts.cluster.status.retain_slots.push_back("pg_b");
  EXPECT_EQ(verdict(facts), "RISK no_candidate");
}

TEST(Judgement, AFullDiskStandsBackOnlyForOneWithRoom) {
  auto facts = healthy();
  facts.cluster.config->document.erase("synchronous_mode");
  member(facts, "pg-b").live.troubles = {{model::TroubleKind::kDiskFull, "its reserve was released"}};
  EXPECT_EQ(judge(facts, "matriarch").candidates.front().name, "pg-c");
  EXPECT_FALSE(judge(facts, "matriarch").candidates.back().eligible());
  member(facts, "pg-c").live.troubles = {{model::TroubleKind::kDiskFull, "its reserve was released"}};
  EXPECT_TRUE(judge(facts, "matriarch").candidates.front().eligible());
}

TEST(StatusReport, NamesTheVoterThatDoesNotAnswer) {
  auto facts = healthy();
  facts.store_members = StoreMembers{.answered = true, .has_leader = true, .voters = 3, .silent_voters = {"pg-c (h:7400)"}};
  const auto judgement = judge(facts, "matriarch");
  EXPECT_EQ(exit_code(judgement.verdict), 1);
  const auto text = status_text(facts, judgement, {});
  EXPECT_THAT(text, HasSubstr("  problem  the store has only 2 of its 3 voting members: pg-c (h:7400) is unreachable\n"));
  EXPECT_THAT(text, HasSubstr("matriarch store status\n"));
  EXPECT_EQ(model::write_json(status_json(facts, judgement).at("store").at("silent_voters")), R"x(["pg-c (h:7400)"])x");
}

TEST(StatusReport, WithoutAMajorityAdvisesToStartTheHostsThatAreSilent) {
  auto facts = healthy();
  facts.store_error = "no majority";
  facts.cluster.leader.reset();
  facts.store_members = StoreMembers{.answered = true, .voters = 3, .silent_voters = {"pg-a (a:7400)", "pg-b (b:7400)"}};
  for (const auto& one : facts.members) facts.store_members->all.push_back({.name = one.name, .votes = true, .is_alive = one.name == "pg-c"});
  const auto advice = [&] { return fmt::format("{}", fmt::join(judge(facts, "matriarch").next(), "\n")); };
  EXPECT_THAT(advice(), testing::Not(HasSubstr("systemctl start"))) << "their agents answer";
  member(facts, "pg-a").live = member(facts, "pg-b").live = {.error = "timed out"};
  EXPECT_THAT(judge(facts, "matriarch").next(), testing::ElementsAre(testing::StartsWith("on pg-a: systemctl start matriarch@orders"),
                                                                     "on pg-b: systemctl start matriarch@orders", testing::StartsWith("matriarch store status")));
  EXPECT_EQ(judge(facts, "matriarch").promise("writes").text, "not possible, unless pg-a or pg-b is serving behind a network partition");
  facts.store_members->leader_elsewhere = "pg-b reaches the store's leader, pg-a";
  EXPECT_THAT(advice(), testing::Not(HasSubstr("systemctl start"))) << "it is this host that is cut off";
}

TEST(StatusReport, WhatCannotBeSeenIsNotDenied) {
  auto facts = healthy();
  facts.store_error = "connection refused";
  facts.cluster.leader.reset();
  for (auto& one : facts.members) one.live = {.error = "connection refused"};
  EXPECT_THAT(status_text(facts, judge(facts, "matriarch"), {}), HasSubstr("  writes   unknown from this host: the store is unreachable\n"));
  facts = healthy();
  member(facts, "pg-a").live = {.error = "timed out"};
  EXPECT_THAT(status_text(facts, judge(facts, "matriarch"), {}), HasSubstr("  writes   unknown from this host: pg-a holds the leader key but is unreachable\n"));
}

TEST(StatusReport, ForMachinesHasEveryField) {
  auto facts = healthy();
  const auto document = status_json(facts, judge(facts, "matriarch"));
  for (const char* key : {"schema", "generated_at", "cluster", "group", "verdict", "because", "next", "system_identifier", "timeline", "leader", "pause",
                          "scheduled_switchover", "synchronous_mode", "promises", "store", "failover", "members"}) {
    EXPECT_TRUE(document.contains(key)) << key;
  }
  EXPECT_EQ(document.at("verdict").as_string(), "ok");
  EXPECT_EQ(document.at("members").as_array().size(), 3u);
  EXPECT_TRUE(document.at("members").as_array()[0].at("receive_lag_bytes").is_null());
  EXPECT_EQ(document.at("members").as_array()[1].at("agent").as_string(), "matriarch");
}

TEST(StatusReport, OneLostHostIsOneFindingWithItsOwnSteps) {
  auto facts = healthy();
  facts.members.pop_back();
  facts.lost = {{.name = "pg-c"}};
  facts.store_members->silent_voters = {"pg-c (h:7400)"};
  const auto judgement = judge(facts, "matriarch");
  EXPECT_EQ(judgement.verdict, Verdict::kRisk);
  EXPECT_THAT(status_text(facts, judgement, {}),
              testing::ContainsRegex("\n  writes   possible on pg-a[^\n]*\n  problem  pg-c is down or unreachable[^\n]*\n +so the store has only 2 of its 3 voting members[^\n]*\n +so no standby can be promoted\n  next"));
  EXPECT_THAT(judgement.next(), testing::ElementsAre(HasSubstr("on pg-c: systemctl start"), HasSubstr("member remove pg-c")));
  EXPECT_EQ(status_json(facts, judgement).at("because").at(0).at("follows").at("code"), "member_lost");
  member(facts, "pg-b").live.pending_restart = true;
  EXPECT_EQ(judge(facts, "matriarch").next().size(), 3u) << "what has another cause keeps its step";
}

TEST(StatusReport, AHostThatIsCutOffSpeaksOnlyOfItself) {
  auto facts = healthy();
  facts.store_error = "this node reaches no majority";
  facts.cluster.leader.reset();
  member(facts, "pg-a").live = {.error = "timed out"};
  EXPECT_EQ(verdict(facts), "DOWN leader_unreachable");
  member(facts, "pg-c").live.leader = "pg-a";
  facts.store_members->has_leader = false;
  EXPECT_EQ(verdict(facts), "DOWN leader_unreachable") << "an agent's word may be old";
  facts.store_members->leader_elsewhere = "pg-c reaches the store's leader, pg-a";
  EXPECT_EQ(verdict(facts), "RISK store_unreachable");
  EXPECT_THAT(status_text(facts, judge(facts, "matriarch"), {}), HasSubstr("the store is available, but this host is isolated from it: pg-c reaches the store's leader, pg-a"));
  facts.store_members.reset();
  EXPECT_THAT(status_text(facts, judge(facts, "matriarch"), {}), HasSubstr("; but pg-c reached it at its last poll, and saw pg-a as the leader"));
}

TEST(StatusReport, AfterARecoveryStartsNobodyWithItsOldStore) {
  auto facts = healthy();
  auto other = facts.members.back();
  facts.members.resize(1);
  facts.lost = {{.name = "pg-c"}};
  facts.store_members = StoreMembers{.answered = true, .has_leader = true, .voters = 1, .all = {{.name = "pg-a", .votes = true}}};
  EXPECT_THAT(judge(facts, "matriarch").next(), testing::ElementsAre(HasSubstr("on pg-c: with its service stopped, move embedded.data_dir aside"), HasSubstr("store add"), HasSubstr("--replace")));
  other.live = facts.members.front().live;
  other.live.leader = "pg-c";
  other.live.holds_lease = true;
  facts.strays = {other};
  EXPECT_EQ(verdict(facts), "SPLIT two_primaries");
  EXPECT_THAT(judge(facts, "matriarch").next(), testing::ElementsAre(HasSubstr("choose the half whose data you want to keep")));
}

TEST(StatusReport, ProposesNoFailoverBesideAPrimaryOutsideOfTheStore) {
  auto facts = healthy();
  facts.cluster.leader.reset();
  facts.strays = {facts.members.front()};
  facts.members.erase(facts.members.begin());
  const auto text = status_text(facts, judge(facts, "matriarch"), {});
  EXPECT_THAT(text, HasSubstr("do not fail over: pg-a is running as a primary"));
  EXPECT_THAT(text, testing::Not(HasSubstr("--candidate")));
}

TEST(StatusReport, ProposesNoFailoverWhileTheLeaseIsHeldNorNamesALossThatItCannotKnow) {
  auto facts = healthy();
  facts.cluster.config->document["synchronous_mode"] = true;
  facts.cluster.sync = {.leader = model::MemberName("pg-a"), .voters = {model::MemberName("pg-d")}};
  member(facts, "pg-a").live = {.error = "timed out"};
  EXPECT_THAT(judge(facts, "matriarch").next(), testing::Not(testing::Contains(HasSubstr("--candidate"))));
  facts.cluster.leader.reset();
  EXPECT_THAT(judge(facts, "matriarch").next(), testing::Contains(HasSubstr("an unknown number of acknowledged commits")));
}

TEST(StatusReport, BlamesThePrimaryWhenNoStandbyGetsThrough) {
  auto facts = healthy();
  for (const char* name : {"pg-b", "pg-c"}) {
    EXPECT_NE(verdict(facts), "RISK primary_port_closed");
    member(facts, name).live.replication_state = "";
    member(facts, name).live.troubles = {{model::TroubleKind::kUpstreamSilent, "could not connect to the primary server: Connection timed out"}};
  }
  EXPECT_EQ(verdict(facts), "RISK primary_port_closed");
  EXPECT_THAT(judge(facts, "matriarch").next(), testing::ElementsAre(HasSubstr("on pg-a: open")));
}

TEST(StatusReport, TellsOfARecentChangeAndWhetherItWasPlanned) {
  auto facts = healthy();
  facts.cluster.history = model::HistoryKey{.lines = {{model::Timeline{7}, model::Lsn{1}, "no recovery target specified", "2030-03-04T10:51:57+00:00", "pg-a"}}};
  const auto told_after = [&](const char* promotion) {
    model::put_on_record(facts.cluster.harms.document, {.kind = "promoted", .details = object(promotion)}, model::MemberName("pg-a"));
    return status_text(facts, judge(facts, "matriarch"), {});
  };
  EXPECT_THAT(told_after(R"({"how":"failover","timeline":8})"), HasSubstr("\n  changed  a failover 30 s ago made pg-a the primary;"));
  EXPECT_THAT(told_after(R"({"how":"stop","timeline":8})"), HasSubstr("\n  changed  a planned change 30 s ago"));
  EXPECT_THAT(told_after(R"({"how":"restart","timeline":8})"), HasSubstr("a restart 30 s ago left pg-a the primary;"));
  EXPECT_THAT(told_after(R"({"how":"forced","timeline":8,"lost_bytes":2048})"), HasSubstr("a forced failover 30 s ago made pg-a the primary, and lost at least 2 kB"));
  EXPECT_THAT(told_after(R"({"how":"stop","timeline":6})"), HasSubstr("\n  changed  a role change 30 s ago")) << "that record is of an earlier one";
}

TEST(Words, HaveOneFormOfTime) {
  EXPECT_EQ(with_plain_times("Taken at 2030-03-04T12:52:27.5+02:00. To (2030-03-04T10:52:27Z): T"), "Taken at 2030-03-04 10:52:27 UTC. To (2030-03-04 10:52:27 UTC): T");
  EXPECT_EQ(with_plain_times("2030-03-04T10:52:27.0126+00:00", Precision::kMilliseconds), "2030-03-04 10:52:27.012 UTC");
  for (const char* same : {"", "T", "0123456789T", "file-2030-03-04T10:52:27Z", "2030-13-04T10:52:27Z"}) EXPECT_EQ(with_plain_times(same), same);
}

TEST(BytesText, IsShort) {
  EXPECT_EQ(bytes_text(0), "0 B");
  EXPECT_EQ(bytes_text(1023), "1023 B");
  EXPECT_EQ(bytes_text(7759462), "7.4 MB");
  EXPECT_EQ(bytes_text(1048576), "1 MB");
  EXPECT_EQ(bytes_text(671088640), "640 MB");
}

}  // namespace
}  // namespace matriarch::ctl
