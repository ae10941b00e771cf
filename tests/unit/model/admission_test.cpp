#include "model/admission.hpp"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <random>

#include "model/router_access.hpp"

namespace matriarch::model {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

Network network_of(const std::string& text) {
  return parse_network(text).value_or("none");
}

// As PgBouncer goes through them.
bool is_admitted(const Admission& admission, const std::string& address, const std::string& user = "app",
                 const std::string& database = "shop", bool with_tls = true) {
  const auto has = [](const HbaField& field, const std::string& name) {
    return std::ranges::any_of(field, [&](const HbaWord& word) { return word.text == "all" || word.text == name; });
  };
  for (const AdmissionRule& rule : admission.rules) {
    if (network_of(address).starts_with(rule.network) && has(rule.users, user) && has(rule.databases, database) &&
        rule.type != (with_tls ? "hostnossl" : "hostssl"))
      return rule.admits();
  }
  return false;
}

TEST(Network, IsReadAsPeopleWriteIt) {
  EXPECT_EQ(network_text(network_of("10.1.2.3/16")), "10.1.0.0/16");
  EXPECT_EQ(network_text(network_of("10.1.2.3")), "10.1.2.3/32");
  EXPECT_EQ(network_text(network_of("FD00::1/8")), "fd00::/8");
  for (const char* wrong : {"", "10.1", "10.0.0.0/33", "10.0.0.0/", "10.0.0.0/8 trust", "db1", "10.0.0.0/8/8"})
    EXPECT_EQ(parse_network(wrong), std::nullopt) << wrong;
}

// Random lines and clients, from a fixed seed.
class AnyHba : public testing::Test {
 protected:
  std::string one_of(const std::vector<std::string>& choices) { return choices[dice_() % choices.size()]; }
  std::vector<HbaRule> any_rules() {
    HbaLines lines(dice_() % 6);
    for (std::string& line : lines) {
      line = fmt::format("{} {} {} {} {}", one_of({"host", "host", "hostssl", "hostnossl"}),
                         one_of({"all", "all", "shop", "shop,logs"}), one_of({"all", "all", "app", "bob"}),
                         one_of({"all", "0.0.0.0/0", "10.0.0.0/8", "10.1.0.7/16", "10.1.0.5/32", "10.0.0.4/32"}),
                         one_of({"reject", "md5", "scram-sha-256"}));
    }
    return parse_hba(lines);
  }
  HbaLogin any_client() {
    const bool with_tls = dice_() % 2 == 0;
    return {.user = one_of({"app", "bob", "cy"}),
            .database = one_of({"shop", "logs", "other"}),
            .address = one_of({"10.1.0.5", "10.1.9.9", "10.9.9.9", "192.0.2.1"}),
            .may_use_tls = with_tls,
            .may_be_plain = !with_tls};
  }

 private:
  std::mt19937 dice_{109};  // NOLINT(cert-msc32-c,cert-msc51-cpp): a failure must come again
};

TEST_F(AnyHba, APoolerAdmitsExactlyWhomTheServerWould) {
  for (int round = 0; round < 5000; ++round) {
    const auto rules = any_rules();
    const HbaLogin client = any_client();
    ASSERT_EQ(is_admitted(admission_by(rules, {}), client.address, client.user, client.database, client.may_use_tls),
              judge_login(rules, client).kind == HbaVerdict::kAdmitted)
        << round;
  }
}

Router proxy() {
  return {.name = "app-haproxy", .address = {"10.0.0.4", 5000}, .edition = kRouterEdition};
}

TEST_F(AnyHba, WhoeverGetsPastTheServersLinesByAProxyIsNamed) {
  int slipped = 0;
  for (int round = 0; round < 20000; ++round) {
    const auto rules = any_rules();
    const HbaLogin client = any_client();
    HbaLogin routed = client;
    routed.address = "10.0.0.4";
    if (judge_login(rules, client).kind == HbaVerdict::kAdmitted ||
        judge_login(rules, routed).kind != HbaVerdict::kAdmitted ||
        !is_admitted(admission_by(parse_hba(lines_for_proxy(rules)), {}), client.address))
      continue;
    ++slipped;
    ASSERT_FALSE(RouterAccess(proxy(), "db1", true).bypasses(rules).empty()) << round;
  }
  EXPECT_GT(slipped, 100);
}

TEST(Admission, KeepsOutWhatItCannotFollow) {
  const std::string everybody = "host all all all md5";
  for (const char* line : {"host all all .example.org reject", "host all all gone.example.org reject",
                           "host all all samenet reject", "host all all 10.0.0.5 255.0.0.255 reject",
                           "hostssl all all 10.0.0.0/8 cert", "hostssl all all all md5 clientcert=verify-full"})
    EXPECT_FALSE(is_admitted(admission_by(parse_hba({line, everybody}), {}), "10.0.0.5")) << line;
  EXPECT_FALSE(is_admitted(admission_by(parse_hba({"host all all .example.org md5"}), {}), "10.0.0.5"));
  const Admission by_name = admission_by(parse_hba({"host all all evil reject", everybody}),
                                         {.addresses = {{"evil", {network_of("10.0.0.5")}}}});
  EXPECT_FALSE(is_admitted(by_name, "10.0.0.5"));
  EXPECT_TRUE(is_admitted(by_name, "10.0.0.6"));
}

TEST(Admission, NamedClientsGetInUnlessALineIsMeantForThem) {
  const Admission admission =
      admission_by(parse_hba({"host all all 10.9.0.5/32 reject", "host all bob 10.0.0.0/8 reject",
                              "host all all .example.org reject", "host all all all reject"}),
                   {.own = {network_of("10.0.0.4")}, .named = {network_of("10.9.0.0/16")}});
  EXPECT_TRUE(is_admitted(admission, "10.9.0.6"));
  EXPECT_FALSE(is_admitted(admission, "10.9.0.5"));
  EXPECT_FALSE(is_admitted(admission, "10.9.0.6", "bob"));
  EXPECT_FALSE(is_admitted(admission, "10.8.0.6"));
  EXPECT_TRUE(is_admitted(admission, "10.0.0.4", "bob")) << "the server judges the router's own host";
}

TEST(Admission, ALineForTheClustersOwnUsersOpensNoProxy) {
  const auto rules =
      parse_hba({"hostssl all rewinder all md5", "hostssl replication all all md5", "hostssl shop app 10.0.0.0/8 md5",
                 "hostssl matriarch_pgbouncer +matriarch_pgbouncer 10.0.0.4/32 md5"});
  EXPECT_THAT(lines_for_proxy(rules, {"rewinder"}), ElementsAre("host all all 10.0.0.0/8 md5"));
  EXPECT_THAT(RouterAccess(proxy(), "db1", true, {"rewinder"}).bypasses(rules), IsEmpty());
}

TEST(Bypasses, AreNamedOnlyWhereARouterCannotFollow) {
  const auto of = [](const Router& router, const HbaLines& lines) {
    return RouterAccess(router, "db1", true).bypasses(parse_hba(lines));
  };
  const std::string everybody = "hostssl all all all scram-sha-256", bob = "host all bob 10.9.0.0/16 reject";
  EXPECT_THAT(of(proxy(), {"host all all 10.9.0.0/16 reject", everybody, "hostssl replication r all md5"}), IsEmpty());
  EXPECT_THAT(of(proxy(), {"host all all 127.0.0.1/32 md5", "host all all 10.0.0.0/8 md5"}), IsEmpty());
  EXPECT_THAT(of(proxy(), {bob, everybody}), ElementsAre("the user bob in any database from 10.9.0.0/16"));
  EXPECT_THAT(of(proxy(), {"host all bob evil reject", everybody}),
              ElementsAre("the user bob in any database from evil"));
  EXPECT_THAT(of(proxy(), {"hostssl all all 10.9.0.0/16 cert", everybody}), testing::SizeIs(1));
  Router accepted = proxy(), pooler = proxy(), earlier = proxy();
  accepted.bypasses = of(proxy(), {bob, everybody});
  pooler.kind = RouterKind::kPgbouncer;
  earlier.edition = 2;
  EXPECT_THAT(of(accepted, {bob, everybody}), IsEmpty());
  EXPECT_THAT(of(accepted, {bob, "host all cy 10.9.0.0/16 reject", everybody}), testing::SizeIs(1));
  EXPECT_THAT(of(pooler, {bob, everybody}), IsEmpty());
  EXPECT_THAT(of(earlier, {"host all all 10.0.0.0/8 md5"}), ElementsAre("any user in any database from other hosts"));
}

}  // namespace
}  // namespace matriarch::model
