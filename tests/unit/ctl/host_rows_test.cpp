#include <fmt/format.h>
#include <gtest/gtest.h>

#include "checks/judgement.hpp"
#include "model/timestamp.hpp"
#include "unit/ctl/sample.hpp"

namespace matriarch::checks {
namespace {

Facts two_examined_members(std::string_view measured) {
  Facts facts{
      .at = *model::parse_timestamp("2030-03-04T00:00:00Z"), .store_kind = "etcd3", .cluster = ctl::sample_cluster()};
  for (const char* name : {"pg-a", "pg-b"}) {
    facts.members.push_back({.name = name,
                             .stored = *facts.cluster.find(model::MemberName(name)),
                             .live = {.there = true, .is_matriarch = true},
                             .examination = {.measured = ctl::object(measured), .error = ""}});
  }
  return facts;
}

Verdict state_of_row(std::string_view name, const Facts& facts) {
  return judge_by(facts, "matriarch", [&](const Check& check) { return check.name == name; }).results.at(0).state;
}

TEST(HostRows, MeasurementsAreJudged) {
  const std::tuple<const char*, const char*, const char*, Verdict> examples[] = {
      {"fsync_slow", "fsync", R"("longest_ms":7400)", Verdict::kOk},
      {"fsync_slow", "fsync", R"("longest_ms":7600)", Verdict::kWarn},
      {"fsync_slow", "fsync", R"("error":"no space")", Verdict::kUnknown},
      {"fsync_slow", "another", "", Verdict::kUnknown},
      {"memory_overcommit", "memory", R"("overcommit_memory":"0")", Verdict::kWarn},
      {"memory_overcommit", "memory", R"("overcommit_memory":"2")", Verdict::kOk},
      {"hba_open", "hba", R"("type":"local","method":"trust")", Verdict::kOk},
      {"hba_open", "hba", R"("type":"host","address":"::1/128","method":"trust")", Verdict::kOk},
      {"hba_open", "hba", R"("type":"host","address":"127.0.0.1/0","method":"trust")", Verdict::kWarn},
      {"hba_open", "hba", R"("type":"hostssl","address":"10.0.0.0/8","method":"trust")", Verdict::kWarn},
      {"hba_open", "hba", R"("type":"hostssl","address":"all","method":"trust","options":"clientcert=")", Verdict::kOk},
      {"hba_open", "hba", R"("type":"host","address":"10.0.0.0/8","method":"password")", Verdict::kWarn},
      {"hba_open", "hba", R"("type":"host","address":"10.0.0.0/8","method":"md5")", Verdict::kOk},
      {"hba_open", "hba", R"("type":"host","address":"::/::","method":"md5")", Verdict::kWarn},
      {"hba_open", "hba", R"("type":"hostnossl","address":"all","method":"reject")", Verdict::kOk},
      {"no_watchdog", "watchdog", R"("trouble":"has no watchdog")", Verdict::kWarn},
      {"no_backup", "backup", R"("archives":false,"streams":true)", Verdict::kOk},
      {"no_backup", "backup", R"("archives":false,"streams":false)", Verdict::kWarn},
      {"certificate_renewal", "certificates", R"("begins":"2029-03-20T00:00Z","ends":"2030-03-20T00:00Z")",
       Verdict::kWarn},
      {"certificate_renewal", "certificates", R"("begins":"2030-03-03T00:00Z","ends":"2030-03-05T00:00Z")",
       Verdict::kOk},
      {"certificate_renewal", "certificates", R"("file":"unreadable")", Verdict::kWarn},
  };
  for (const auto& [row, probe, fields, state] : examples)
    EXPECT_EQ(state_of_row(row, two_examined_members(fmt::format(R"({{"{}":[{{{}}}]}})", probe, fields))), state)
        << fields;
}

TEST(HostRows, ClocksAreComparedWithTheLeadersAndASlowAnswerProvesNothing) {
  using std::chrono::seconds;
  Facts facts = two_examined_members("{}");
  EXPECT_EQ(state_of_row("clocks_differ", facts), Verdict::kUnknown);
  facts.members[0].examination.clock = {{seconds{60}, seconds{60}}};
  for (const auto& [least, most, state] :
       {std::tuple(57, 63, Verdict::kOk), std::tuple(62, 63, Verdict::kWarn), std::tuple(0, 0, Verdict::kWarn)}) {
    facts.members[1].examination.clock = {{seconds{least}, seconds{most}}};
    EXPECT_EQ(state_of_row("clocks_differ", facts), state) << least;
  }
}

TEST(HostRows, AFailureDomainIsAMachineOrWhatTheTagsSay) {
  Facts facts = two_examined_members(R"({"machine":[{"boot_id":"1"}]})");
  EXPECT_EQ(state_of_row("one_failure_domain", facts), Verdict::kWarn);
  facts.members[1].examination.measured = ctl::object(R"({"machine":[{"boot_id":"2"}]})");
  EXPECT_EQ(state_of_row("one_failure_domain", facts), Verdict::kOk);
  for (auto& member : facts.members) member.stored.tags.custom["site"] = "north";
  EXPECT_EQ(state_of_row("one_failure_domain", facts), Verdict::kWarn);
  for (auto& member : facts.members) member.stored.tags.custom["zone"] = member.name;
  EXPECT_EQ(state_of_row("one_failure_domain", facts), Verdict::kOk);
}

}  // namespace

}  // namespace matriarch::checks
