#include "model/secrets.hpp"

#include <gmock/gmock.h>

#include <random>

namespace matriarch::model {
namespace {

const std::pair<const char*, const char*> kTextsWithSecrets[] = {
    {"ldap ldapbindpasswd=Sesame ldapserver=a", "ldap ldapbindpasswd=*** ldapserver=a"},
    {R"(ldap ldapbindpasswd="open Sesame")", "ldap ldapbindpasswd=***"},
    {R"(ldap "ldapbindpasswd=open Sesame")", R"(ldap "ldapbindpasswd=***)"},
    {R"(radius radiussecrets="""a Sesame"", ""Sesame""")", "radius radiussecrets=***"},
    {"host=a password = 'it\\'s Sesame'\nnext", "host=a password = ***\nnext"},
    {"password=open\\ Sesame", "password=***"},
    {"password=***Sesame", "password=***"},
    {"PGPASSWORD=Sesame AWS_SECRET_ACCESS_KEY=Sesame push %p", "PGPASSWORD=*** AWS_SECRET_ACCESS_KEY=*** push %p"},
    {"push --repo1-cipher-pass Sesame %p", "push --repo1-cipher-pass *** %p"},
    {"sshpass -pSesame scp -p a b", "sshpass -p*** scp -p a b"},
    {"curl -u me:Sesame -H 'Authorization: Bearer Sesame'", "curl -u *** -H 'Authorization: Bearer ***"},
    {"postgres://me:a@Sesame@db/x and postgres://db/x?password=a@Sesame",
     "postgres://***@db/x and postgres://db/x?password=***"},
};

TEST(Secrets, AreMaskedAndStaySo) {
  for (const auto& [text, shown] : kTextsWithSecrets) {
    EXPECT_EQ(without_secrets(text), shown);
    EXPECT_EQ(without_secrets(shown), shown);
  }
}

TEST(Secrets, WhatOnlySpeaksOfThemStays) {
  for (const char* text :
       {"password authentication failed for user \"a\"", "password_encryption=md5 passfile=/a sslkey=/b",
        "sudo -u postgres pg_basebackup --no-password -D x", "https://db:8008/patroni by root@db", "password=", ""})
    EXPECT_EQ(without_secrets(text), text);
}

TEST(Secrets, NothingAroundThemUncoversThem) {
  const std::string_view pieces[] = {" ", "\"", "'", "\\", "=", "\n", "://", "@", "***", "token", "-u", ":", "a", ","};
  std::mt19937 random(1);
  const auto noise = [&] {
    std::string text;
    for (auto count = random() % 8; count > 0; --count) text += pieces[random() % std::size(pieces)];
    return text;
  };
  for (int round = 0; round < 500; ++round) {
    for (const auto& row : kTextsWithSecrets) {
      std::string text = noise() + " x " + row.first;
      text += " " + noise();
      ASSERT_THAT(without_secrets(text), testing::Not(testing::HasSubstr("Sesame"))) << text;
    }
  }
}

}  // namespace
}  // namespace matriarch::model
