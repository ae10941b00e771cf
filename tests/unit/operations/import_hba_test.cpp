#include <gmock/gmock.h>

#include "operations/steps/import/hba_comparison.hpp"

namespace matriarch::operations::importing {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr const char* kEverybody = "host all all all scram-sha-256";

// The lines of `present` that decide otherwise; "" for none.
Words rejecting(const Words& present, const Words& next, const Words& ignored = {}) {
  Words lines;
  for (const Widening& one : widenings(model::parse_hba(present), model::parse_hba(next), model::parse_hba(ignored)))
    lines.push_back(one.rejected_by);
  return lines;
}

TEST(ImportHba, FindsEachKindOfClientThatOnlyTheNextRulesAdmit) {
  for (const char* line :
       {"host all bob all reject", "host shop all all reject", "host all all 10.0.0.4/32 reject",
        "host all all ::/0 reject", "hostnossl all all all reject", "host all +staff all reject",
        "host all all .example.org reject", "host sameuser all all reject", "host all /^a all reject",
        "hostssl all bob all cert", "hostssl all all all md5 clientcert=verify-full"}) {
    EXPECT_THAT(rejecting({line, kEverybody}, {kEverybody}), ElementsAre(line));
    EXPECT_THAT(rejecting({line, kEverybody}, {kEverybody, line}), ElementsAre(line));
  }
  EXPECT_THAT(rejecting({"host all all 10.0.0.0/24 md5"}, {"host all all 10.0.0.0/16 md5"}), ElementsAre(""));
  EXPECT_THAT(rejecting({kEverybody}, {"host replication all all md5"}), ElementsAre(""));
  EXPECT_THAT(rejecting({kEverybody}, {"host all all all trust"}), ElementsAre(kEverybody));
}

TEST(ImportHba, NarrowerRulesAdmitNobodyNew) {
  EXPECT_THAT(rejecting({"host all all 0.0.0.0/0 md5", "host all all ::/0 trust"}, {kEverybody}), IsEmpty());
  EXPECT_THAT(rejecting({"host all +staff all reject", "host all all 10.0.0.0/8 md5"},
                        {"host all bob,+staff all reject", "hostssl shop all 10.1.0.0 255.255.0.0 scram-sha-256"}),
              IsEmpty());
  EXPECT_THAT(rejecting({}, {"host all rewinder all md5"}, {"host all rewinder all reject"}), IsEmpty());
}

TEST(ImportHba, ComparesHundredsOfLines) {
  Words present, next;
  for (int i = 0; i < 200; ++i) {
    present.push_back(fmt::format("host db{0} user{0} 10.0.{0}.0/24 md5", i));
    next.push_back(fmt::format("hostssl db{0} user{0} 10.0.{0}.0/24 scram-sha-256", i));
  }
  EXPECT_THAT(rejecting(present, next), IsEmpty());
}

TEST(ImportHba, ALineKeepsItsQuotesAndOptions) {
  const std::string line = R"(host "all",all "a b",+c 10.0.0.0/8 ldap "ldapbasedn=dc=a, dc=b")";
  EXPECT_EQ(line_of(model::parse_hba({line + " # comment"}).at(0)), line);
}

}  // namespace
}  // namespace matriarch::operations::importing
