// The facts of a cluster with which all is well, for tests that spoil one thing.
#pragma once

#include "checks/judgement.hpp"
#include "model/timestamp.hpp"
#include "unit/ctl/desk.hpp"

namespace matriarch::ctl::sample {

using namespace checks;

inline Facts healthy() {
  Facts facts{.cluster_name = "orders",
              .at = *model::parse_timestamp("2030-03-04T10:52:27Z"),
              .store_kind = "embedded",
              .store_milliseconds = 1};
  facts.cluster = sample_cluster();
  facts.cluster.members.erase(model::MemberName("pg-d"));
  facts.cluster.claimed_timeline = {8};
  facts.store_members = StoreMembers{.answered = true, .has_leader = true, .voters = 3};
  for (const auto& view : model::describe_members(facts.cluster)) {
    const bool leads = view.holds_leader_key;
    const auto patroni = object(
        leads
            ? R"({"state":"running","role":"primary","server_version":150004,"xlog":{"location":7012876328},"timeline":8,"database_system_identifier":"7405219873312204410","patroni":{"version":"4.1.4"},"matriarch":{}})"
            : R"({"state":"running","role":"replica","server_version":150004,"xlog":{"received_location":7012876328,"replayed_location":7012876328,"paused":false},"timeline":8,"replication_state":"streaming","database_system_identifier":"7405219873312204410","patroni":{"version":"4.1.4"},"matriarch":{}})");
    facts.members.push_back({view.member->name.text, *view.member, view,
                             read_answer(patroni, object(leads ? R"({"lease":{"margin_seconds":1.6}})" : "{}"))});
    facts.members.back().live.inventory.census.emplace();
    if (leads) facts.members.back().live.logical_slots.emplace();
    for (const Check& check : all_checks()) facts.members.back().live.probes[std::string(check.name)] = {};
  }
  return facts;
}

inline MemberFacts& member(Facts& facts, const char* name) {
  return const_cast<MemberFacts&>(*facts.find(name));
}

inline std::string verdict(const Facts& facts) {
  const auto judgement = judge(facts, "matriarch");
  return std::string(to_text(judgement.verdict)) +
         (judgement.causes.empty() ? "" : " " + judgement.causes.front().code);
}

}  // namespace matriarch::ctl::sample
