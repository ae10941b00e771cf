#include <gmock/gmock.h>

#include "ctl/showing/status_report.hpp"
#include "unit/ctl/healthy_facts.hpp"

namespace matriarch::ctl {
namespace {

using namespace sample;
using testing::HasSubstr;

// With a consumer, a subscription, a router and backups.
Facts promising_everything() {
  Facts facts = healthy();
  facts.cluster.config->document = object(R"({"synchronous_mode":true,"slots":{"feed":{"database":"a","plugin":"b"}},
                                              "matriarch":{"protect_commits":true,"backup":{"stanza":"orders"}}})");
  facts.cluster.sync = {.leader = model::MemberName("pg-a"), .voters = {model::MemberName("pg-b")}};
  facts.cluster.backups.document = object(R"({"restorable_from":"2030-03-01T00:00:00Z","last_at":"2030-03-04T10:00:00Z",
                                              "verified_at":"2030-03-04T10:00:00Z","looked_at":"2030-03-04T10:50:00Z"})");
  for (MemberFacts& one : facts.members) one.live.protects_commits = true;
  Answered& primary = member(facts, "pg-a").live;
  primary.receivers = {{.application_name = "pg-b", .sync_state = "sync"}};
  primary.inventory.census = {.subscriptions = {"prices"}, .ways_in = {"HAProxy at h:5000"}};
  primary.logical_slots = {
      {{.name = "feed", .logical = true, .database = "a", .plugin = "b", .confirmed_flush_lsn = {9}}}};
  return facts;
}

// Those that are not kept. The cluster has one site, unless a test gives it another.
std::string reservations(const Facts& facts) {
  std::string text;
  for (const Statement& one : judge(facts, "matriarch").promises) {
    if (one.promise->name == "sites" && one.state == PromiseState::kNotAsked) continue;
    if (!one.is_kept()) text += fmt::format("{}{} {}", text.empty() ? "" : ", ", one.promise->name, to_text(one.state));
  }
  return text;
}

void probe_finds(Facts& facts, const char* name, const char* check) {
  member(facts, name).live.probes[check] = {{.says = "has trouble"}};
}

TEST(Promises, TheOtherSiteIsPromisedOnlyWhileItIsSeenToFollow) {
  const auto with = [](const std::optional<model::OtherSiteSeen>& seen) {
    Facts facts = promising_everything();
    model::ConfigKey config = facts.cluster.config.value_or(model::ConfigKey());
    config.document["matriarch"].as_object()["other_site"] = object(R"({"id":"pair"})");
    facts.cluster.config = config;
    member(facts, "pg-a").live.inventory.other_site = seen;
    return reservations(facts);
  };
  EXPECT_EQ(with(model::OtherSiteSeen{.bytes_behind = 0, .seconds_behind = 0}), "");
  EXPECT_EQ(with(std::nullopt), "sites unknown");
  EXPECT_EQ(with(model::OtherSiteSeen{.silence = "timeout", .bytes_behind = 0, .seconds_behind = 0}), "sites unknown");
  EXPECT_EQ(with(model::OtherSiteSeen{.obstacle = "it is paused"}), "sites not kept");
}

TEST(Promises, AreStatedOnlyWhileTheirConditionsAreSeenToHold) {
  struct {
    const char* expected;
    std::function<void(Facts&)> break_it;
  } const rows[] = {
      {"", [](Facts&) {}},
      {"consumers unknown, ways_in unknown", [](Facts& f) { member(f, "pg-c").live = {.error = "timed out"}; }},
      {"", [](Facts& f) { member(f, "pg-c").live.troubles = {{model::TroubleKind::kDiskFull, "it is full"}}; }},
      {"writes not kept",
       [](Facts& f) {
         member(f, "pg-a").live.troubles = {{model::TroubleKind::kFilesUnusable, "PostgreSQL cannot use base"}};
       }},
      {"commits unknown, failover not kept",
       [](Facts& f) {
         member(f, "pg-b").live.troubles = {{model::TroubleKind::kTablespaceMissing, "the tablespace x is missing"}};
       }},
      {"writes unknown", [](Facts& f) { probe_finds(f, "pg-a", "agent_login"); }},
      {"commits not kept, consumers not kept, subscriptions not kept",
       [](Facts& f) { probe_finds(f, "pg-a", "stranger_confirms"); }},
      {"commits unknown, consumers unknown, subscriptions unknown",
       [](Facts& f) { member(f, "pg-a").live.receivers.clear(); }},
      {"commits unknown, consumers unknown, subscriptions unknown",
       [](Facts& f) { member(f, "pg-b").live.inventory = {}; }},
      {"commits not asked for, consumers not asked for, subscriptions not asked for",
       [](Facts& f) { member(f, "pg-b").live.inventory.census = {.unsafe_settings = {"fsync"}}; }},
      {"commits not asked for",
       [](Facts& f) { member(f, "pg-a").live.inventory.census->weak_commits = {"every role"}; }},
      {"failover not kept", [](Facts& f) { member(f, "pg-b").stored.tags.custom["nofailover"] = true; }},
      {"failover not kept", [](Facts& f) { probe_finds(f, "pg-b", "script_missing"); }},
      {"consumers not kept", [](Facts& f) { member(f, "pg-c").stored.notes.lacks_slots = "feed"; }},
      {"consumers not kept", [](Facts& f) { f.cluster.harms.document = object(R"({"slot_dropped:other":{}})"); }},
      {"subscriptions not kept", [](Facts& f) { probe_finds(f, "pg-a", "subscription_stopped"); }},
      {"ways_in not kept", [](Facts& f) { probe_finds(f, "pg-a", "router_astray"); }},
      {"restore not kept", [](Facts& f) { f.cluster.backups.document["gap"] = "a file"; }},
      {"restore unknown", [](Facts& f) { f.cluster.backups.document.erase("looked_at"); }},
  };
  for (const auto& row : rows) {
    auto facts = promising_everything();
    row.break_it(facts);
    EXPECT_EQ(reservations(facts), row.expected);
    EXPECT_FALSE(std::string_view(row.expected).ends_with("not kept") && verdict(facts) == "OK") << row.expected;
  }
}

TEST(Promises, DoNotCountOnALibraryThatIsNotLoadedYet) {
  auto facts = promising_everything();
  member(facts, "pg-a").live.protects_commits = false;
  member(facts, "pg-a").live.pending_restart = true;
  EXPECT_EQ(reservations(facts), "commits unknown, consumers unknown");
}

TEST(Promises, CallNobodyDispensableWhileNobodyCouldTakeOver) {
  auto facts = promising_everything();
  EXPECT_EQ(judge(facts, "matriarch").promise("commits").text,
            "every commit is on the primary and on pg-b: either can fail without data loss");
  facts.store_members->voters = 2;
  EXPECT_EQ(judge(facts, "matriarch").promise("commits").text, "every commit is on the primary and on pg-b");
}

TEST(Promises, NameWhatTheSiteHasLeftOutWithoutAWarning) {
  auto facts = promising_everything();
  member(facts, "pg-a").live.inventory.census->weak_commits = {"the role loader"};
  EXPECT_EQ(verdict(facts), "OK");
  const std::string text = status_text(facts, judge(facts, "matriarch"), {});
  EXPECT_THAT(text, HasSubstr("except for the role loader"));
  EXPECT_LE(std::ranges::count(text, '\n'), 19) << "with five events it fits 24 lines";
}

}  // namespace
}  // namespace matriarch::ctl
