#include <gmock/gmock.h>

#include <random>

#include "node_files/passwords.hpp"
#include "node_files/yaml_edit.hpp"
#include "settings/yaml.hpp"

namespace matriarch::node_files {
namespace {

std::optional<std::string> rotated(const std::string& yaml, const std::string& password) {
  auto text = with_key_beside(yaml, "a.password", "next_password", password);
  if (text) text = without_key(*text, "a.next_password");
  return text ? with_value(*text, "a.password", boost::json::value(password)) : text;
}

TEST(YamlEdit, ChangesNothingButTheValue) {
  const std::pair<std::string, std::string> layouts[] = {
      {"# top\na:\n    user: x\n    password: ", "   # why\nb: 1\n"},
      {"\xEF\xBB\xBFz: 1\r\na:\r\n  password: ", "\r\n"},
      {"a:\n  'password' : ", ""},
      {"{b: {password: old}, a: {sslpassword: old, password: ", ", user: x}}"},
      {"{\"a\": {\n  \"password\": ", "\n}}\n"}};
  for (const auto& [before, after] : layouts) {
    for (const char* old : {"old", "two words", "'it''s #1, }'", R"("a\"b #c")", "1234"})
      EXPECT_EQ(rotated(std::string(before).append(old).append(after), "new"),
                std::string(before).append("\"new\"").append(after))
          << old;
  }
}

TEST(YamlEdit, RefusesWhatOthersShare) {
  EXPECT_EQ(rotated("a:\n  password: &p old\nb: *p\n", "new"), std::nullopt);
  EXPECT_EQ(rotated("b: &u\n  password: old\na: *u\n", "new"), std::nullopt);
  EXPECT_EQ(rotated("a: 1", "new"), std::nullopt);
}

TEST(YamlEdit, AnyPasswordReadsBackAndCanBeReplaced) {
  std::mt19937 dice(1);
  std::string yaml = "a:\n  password: old # kept\n";
  for (int round = 0; round < 200; ++round) {
    std::string password(1 + dice() % 40, ' ');
    for (char& c : password) c = static_cast<char>(' ' + dice() % 95);
    yaml = rotated(yaml, password).value_or("");
    ASSERT_EQ(yaml, "a:\n  password: " + boost::json::serialize(boost::json::value(password)) + " # kept\n");
    ASSERT_EQ(settings::parse_yaml(yaml, "")->value.at("a").at("password").as_string(), password);
  }
}

TEST(YamlEdit, KeepsTheCommentsOfAList) {
  const std::string list = "l:\n  - one # 1\n  # 2\n  - two\n    more";
  EXPECT_EQ(with_list_changed(list, "l", 2, "x"), list + "\n  - \"x\"\n");
  EXPECT_EQ(with_list_changed(list, "l", 0, "x"), "l:\n  - \"x\"" + list.substr(2));
  EXPECT_EQ(with_list_changed(list, "l", 1, std::nullopt), "l:\n  - one # 1\n  # 2\n");
  EXPECT_EQ(with_list_changed(list, "l", 2, std::nullopt), std::nullopt);
  EXPECT_EQ(with_list_changed("l: [a,\n  b] # c\n", "l", 1, "x"), "l: [\"a\",\"x\",\"b\"] # c\n");
}

TEST(Passwords, AreComparedWithVerifiersOfBothKinds) {
  const char* scram =
      "SCRAM-SHA-256$4096:W22ZaJ0SNY7soEsUEjb6gQ==$WG5d8oPm3OtcPnkdi4Uo7BkeZkBFzpcXkuLmtbsT4qY=:"
      "wfPLwcE6nTWhTAmQ7tl2KeoiWGPlZqQxSrmfPwDl2dU=";
  for (const std::string verifier : {scram, "md520c46e3762c864548e296b33c3406aa9"}) {
    EXPECT_TRUE(verifies(verifier, "user", "pencil"));
    EXPECT_FALSE(verifies(verifier, "user", "pencils"));
    for (std::size_t size = 0; size < verifier.size(); size += 7)
      EXPECT_FALSE(verifies(verifier.substr(0, size), "user", "pencil"));
  }
  EXPECT_TRUE(verifies(scram, "user", "pen\u00adci\uff4c"))
      << "SASLprep drops a soft hyphen, and narrows a wide letter";
}

}  // namespace
}  // namespace matriarch::node_files
