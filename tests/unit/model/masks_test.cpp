#include "model/masks.hpp"

#include <gmock/gmock.h>

#include <random>

namespace matriarch::model {
namespace masks_test {
namespace {

namespace json = boost::json;
using testing::HasSubstr;
using testing::Not;

json::object object_of(const char* text) {
  return json::parse(text).as_object();
}

json::object stored() {
  return object_of(R"({
    "ttl": 30,
    "standby_cluster": {"host": "a", "restore_command": "fetch Sesame1 %f"},
    "slots": {"api_token": {"type": "logical", "database": "secrets", "plugin": "pgoutput"}},
    "matriarch": {"maintenance": {"db_key": {"by": "anna"}}},
    "postgresql": {
      "callbacks": {"on_start": "notify Sesame2"},
      "basebackup": ["verbose", {"dbname": "password=Sesame3"}],
      "wal_g": {"command": "restore Sesame4", "aws_secret_access_key": "Sesame5"},
      "pg_hba": ["local all all peer", "host a all all ldap ldapbindpasswd=Sesame6", "host b all all ldap ldapbindpasswd=Sesame7"],
      "parameters": {"Archive_Command": "push Sesame8 %p", "restore_command": "", "app.pin_password": 4711, "app.jwt_secret": "Sesame9",
                     "ext.url": "https://me:Sesame@host/", "password_encryption": "md5", "log_line_prefix": "*** %m "}}})");
}

json::array& hba_of(json::object& document) {
  return document.at("postgresql").at("pg_hba").as_array();
}

TEST(Masks, HideEverySecretAndNothingThatProgramsGoBy) {
  const json::object shown = with_masks(stored());
  EXPECT_THAT(json::serialize(shown), testing::AllOf(Not(HasSubstr("Sesame")), Not(HasSubstr("4711"))));
  for (const char* kept : {"/ttl", "/slots", "/matriarch", "/standby_cluster/host", "/postgresql/pg_hba/0",
                           "/postgresql/parameters/restore_command", "/postgresql/parameters/password_encryption",
                           "/postgresql/parameters/log_line_prefix"})
    EXPECT_EQ(json::value(shown).at_pointer(kept), json::value(stored()).at_pointer(kept)) << kept;
  EXPECT_EQ(with_masks(shown), shown);
}

TEST(Masks, HideWhatIsNotKnownToBeHarmless) {
  const json::object document = object_of(R"({
    "mytool": {"endpoint": "Sesame", "pin": 4711, "enabled": true},
    "matriarch": {"values": "Sesame", "pgbouncer": {"password": {"Sesame": null}}},
    "bootstrap": {"dcs": {"postgresql": {"parameters": {"app.pepper": "Sesame"}}}},
    "postgresql": {"wal_g": {"bucket": "Sesame"}, "parameters_replica": {"app.hmac": "Sesame"},
                   "pg_hba": ["host all all all oauth issuer=i scope=s validator.salt2=Sesame"],
                   "parameters": {"app.encryptionkey": "Sesame", "work_mem.x": "Sesame", "new_in_20": "Sesame",
                                  "ssl_passphrase_command": "Sesame", "primary_conninfo": "Sesame"}}})");
  const json::object shown = with_masks(document);
  EXPECT_THAT(json::serialize(shown), testing::AllOf(Not(HasSubstr("Sesame")), Not(HasSubstr("4711"))));
  EXPECT_EQ(with_real_values(shown, document), document);
}

TEST(Masks, ShowWhatPatroniRoutersAndImportsRead) {
  const json::object document = object_of(R"({
    "loop_wait": 10, "synchronous_mode": "quorum", "ignore_slots": [{"name": "a", "type": "logical"}],
    "standby_cluster": {"port": 5432, "create_replica_methods": ["basebackup"]},
    "matriarch": {"routers": {"a": {"host": "h", "port": 6432}}, "import": {"to": ["h:1"]}, "failover": {"takeover_after": "2s"}},
    "postgresql": {"use_slots": true, "basebackup": ["verbose", {"max-rate": "100M"}], "wal_g": {"no_params": 1},
                   "recovery_conf": {"recovery_min_apply_delay": "1h"},
                   "parameters": {"Work_Mem": "4MB", "TimeZone": "UTC", "max_connections": 100, "pg_stat_statements.max": 9}}})");
  EXPECT_EQ(with_masks(document), document);
}

TEST(Masks, HideTheValuesOfAPendingRestart) {
  const auto member = member_with_masks(object_of(R"({"tags": {"shard_key": "7"}, "pending_restart_reason": {
      "ext.password": {"old_value": "Sesame", "new_value": "Sesame2"}, "port": {"old_value": "1", "new_value": "2"}}})"));
  EXPECT_EQ(member, object_of(R"({"tags": {"shard_key": "7"}, "pending_restart_reason": {
      "ext.password": {"old_value": "***", "new_value": "***"}, "port": {"old_value": "1", "new_value": "2"}}})"));
}

TEST(Masks, ADocumentThatIsSentBackKeepsTheRealValues) {
  EXPECT_EQ(with_real_values(with_masks(stored()), stored()), stored());
  json::object sent = with_masks(stored()), wanted = stored();
  for (json::object* document : {&sent, &wanted}) {
    std::swap(hba_of(*document)[1], hba_of(*document)[2]);
    hba_of(*document).insert(hba_of(*document).begin(), "host all all 10.0.0.9/32 reject");
    document->at("postgresql").at("parameters").at("app.jwt_secret") = "another";
  }
  EXPECT_EQ(with_real_values(sent, stored()), wanted);
  EXPECT_EQ(with_real_values(object_of(R"({"postgresql": {"parameters": {"archive_command": "***"}}})"), stored()),
            object_of(R"({"postgresql": {"parameters": {"archive_command": "push Sesame8 %p"}}})"));
}

TEST(Masks, ThatStandForNothingAreRefused) {
  const std::pair<const char*, const char*> patches[] = {
      {R"({"postgresql": {"pre_promote": "***"}})", "postgresql.pre_promote"},
      {R"({"postgresql": {"parameters": {"work_mem": "***"}}})", "postgresql.parameters.work_mem"},
      {R"({"postgresql": {"parameters": {"Archive_Command": "nice ***"}}})", "postgresql.parameters.Archive_Command"},
      {R"({"postgresql": {"parameters": {"ext.url": "https://***@elsewhere/"}}})", "postgresql.parameters.ext.url"},
      {R"({"postgresql": {"pg_hba": ["host c all all ldap ldapbindpasswd=***"]}})", "postgresql.pg_hba"},
      {R"({"postgresql": {"pg_hba_replica": ["host a all all ldap ldapbindpasswd=***"]}})", "postgresql.pg_hba_rep"}};
  for (const auto& [patch, key] : patches) {
    const auto real = with_real_values(object_of(patch), stored());
    ASSERT_FALSE(real) << patch;
    EXPECT_THAT(real.error(), testing::StartsWith(key));
  }
  const json::object stars = object_of(R"({"postgresql": {"parameters": {"log_line_prefix": "%m *** "}}})");
  EXPECT_EQ(with_real_values(stars, stored()), stars);
}

TEST(Masks, LinesThatLookAlikeAreKeptAllOrRefused) {
  json::object twins = stored();
  hba_of(twins)[2] = "host a all all ldap ldapbindpasswd=Sesame7";
  json::object sent = with_masks(twins);
  hba_of(sent).erase(hba_of(sent).begin());
  EXPECT_THAT(json::serialize(with_real_values(sent, twins).value()), testing::ContainsRegex("Sesame6.*Sesame7"));
  hba_of(sent).pop_back();
  const auto real = with_real_values(sent, twins);
  ASSERT_FALSE(real);
  EXPECT_THAT(real.error(), HasSubstr("differ only in the part masked as"));
}

json::value random_value(std::mt19937& random, int depth) {
  const std::array keys{"a", "A", "command", "password", "slots", "pg_hba"};
  const std::array texts{"", "plain", "password=one", "password=two", "x://me:pw@host", "token='a b' c"};
  const auto kind = depth == 0 ? 0 : random() % 4;
  if (kind == 0) return texts.at(random() % texts.size());
  if (kind == 1) return random() % 3;
  json::array list;
  json::object object;
  for (auto count = random() % 4; count > 0; --count) {
    list.push_back(random_value(random, depth - 1));
    object[keys.at(random() % keys.size())] = list.back();
  }
  return kind == 2 ? json::value(list) : json::value(object);
}

TEST(Masks, AnyDocumentComesBackWholeAndNoneBringsAMaskIn) {
  std::mt19937 random(1);
  for (int round = 0; round < 5'000; ++round) {
    json::object one, other;
    one["a"] = random_value(random, 3);
    other["a"] = random_value(random, 3);
    ASSERT_EQ(with_real_values(with_masks(one), one), one) << one;
    const auto mixed = with_real_values(with_masks(other), one);
    ASSERT_THAT(json::serialize(mixed.value_or(json::object())), Not(HasSubstr("***"))) << other << " over " << one;
  }
}

}  // namespace
}  // namespace masks_test
}  // namespace matriarch::model
