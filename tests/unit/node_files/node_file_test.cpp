#include "node_files/node_file.hpp"

#include <gmock/gmock.h>

#include "settings/effective.hpp"
#include "settings/validate.hpp"
#include "settings/yaml.hpp"

namespace matriarch::node_files {
namespace {

namespace json = boost::json;
using testing::Contains;
using testing::HasSubstr;
using testing::Key;

const Place kFirst{.name = "db1", .address = "10.0.0.1", .data_dir = "/data", .bin_dir = "/usr/bin"};
const Place kSecond{.name = "db2", .address = "10.0.0.2"};

json::object first() {
  return first_node("orders", kFirst, *make_passwords());
}

std::string at(const json::object& tree, const char* pointer) {
  const json::value all(tree);
  boost::system::error_code error;
  const auto* value = all.find_pointer(pointer, error);
  return value == nullptr ? "" : json::serialize(*value);
}

void expect_sound(const json::object& tree, settings::Purpose purpose) {
  settings::Loaded loaded;
  loaded.raw = settings::parse_yaml(settings::to_yaml(tree), "made.yml")->value.as_object();
  const auto effective = settings::make_settings(loaded, {}, {.purpose = purpose});
  for (const auto& complaint : effective.complaints) {
    if (complaint.severity == settings::Severity::kError) ADD_FAILURE() << settings::to_text(complaint);
  }
}

TEST(NodeFile, TheFirstNodeIsAClusterOfOneAndNothingIsSentInClear) {
  const auto tree = first();
  expect_sound(tree, settings::Purpose::kNode);
  EXPECT_EQ(at(tree, "/embedded/peers"), "[]");
  EXPECT_EQ(at(tree, "/bootstrap/dcs/synchronous_mode"), "true");
  EXPECT_THAT(at(tree, "/bootstrap/dcs/postgresql/pg_hba"), testing::Not(HasSubstr("\"host ")));
  EXPECT_NE(at(tree, "/postgresql/authentication/superuser/password"),
            at(first(), "/postgresql/authentication/superuser/password"));
}

TEST(NodeFile, AnotherNodeHasItsOwnAddressesAndTheSameSecrets) {
  const auto own = first();
  const json::array peers{"10.0.0.1:7400"};
  const auto tree = another_node(own, kSecond, peers);
  expect_sound(tree, settings::Purpose::kNode);
  EXPECT_EQ(at(tree, "/name"), "\"db2\"");
  EXPECT_EQ(at(tree, "/restapi/connect_address"), "\"10.0.0.2:8008\"");
  EXPECT_EQ(at(tree, "/postgresql/connect_address"), "\"10.0.0.2:5432\"");
  EXPECT_EQ(at(tree, "/embedded/advertise"), "\"10.0.0.2:7400\"");
  EXPECT_EQ(at(tree, "/embedded/client_listen"), "\"127.0.0.1:7401\"");
  EXPECT_EQ(at(tree, "/embedded/peers"), "[\"10.0.0.1:7400\"]");
  EXPECT_EQ(at(tree, "/postgresql/data_dir"), "\"/data\"");
  EXPECT_EQ(at(tree, "/postgresql/authentication"), at(own, "/postgresql/authentication"));
  EXPECT_FALSE(tree.contains("bootstrap"));
}

TEST(NodeFile, AWitnessLearnsNoPasswordAndNoKeyOfTheAuthority) {
  const auto tree = witness(first(), kSecond, {"10.0.0.1:7400"});
  expect_sound(tree, settings::Purpose::kWitness);
  EXPECT_TRUE(settings::is_witness(tree));
  EXPECT_EQ(json::serialize(tree).find("password"), std::string::npos);
  const auto files = credential_files(tree, {.certificate = "C", .key = "K", .authority = {.certificate = "A"}});
  EXPECT_EQ(files, (std::map<std::string, std::string>{{"/etc/matriarch/orders/node.crt", "CA"},
                                                       {"/etc/matriarch/orders/node.key", "K"},
                                                       {"/etc/matriarch/orders/authority.crt", "A"}}));
}

TEST(NodeFile, NodesWithDataLetOthersIn) {
  const auto files =
      credential_files(first(), {.certificate = "C", .key = "K", .authority = {.certificate = "A", .key = "AK"}});
  EXPECT_THAT(files, Contains(std::pair("/etc/matriarch/orders/authority.key", "AK")));
}

TEST(NodeFile, IPv6AddressesHaveBrackets) {
  const auto tree = first_node("orders", {.name = "db1", .address = "fd00::1", .data_dir = "/data"}, *make_passwords());
  EXPECT_EQ(at(tree, "/restapi/connect_address"), "\"[fd00::1]:8008\"");
  EXPECT_EQ(at(tree, "/restapi/listen"), "\"[::]:8008\"");
  expect_sound(tree, settings::Purpose::kNode);
  EXPECT_EQ(at(another_node(tree, {.name = "db2", .address = "fd00::2"}, {}), "/embedded/advertise"),
            "\"[fd00::2]:7400\"");
}

TEST(NodeFile, PasswordsAreNotShown) {
  const auto tree = first();
  const std::string text = json::serialize(without_passwords(tree));
  EXPECT_EQ(text.find(json::value(tree).at_pointer("/restapi/authentication/password").as_string().c_str()),
            std::string::npos);
  EXPECT_THAT(text, HasSubstr("operator"));
}

}  // namespace
}  // namespace matriarch::node_files
