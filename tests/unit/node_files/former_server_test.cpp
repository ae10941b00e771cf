#include "node_files/former_server.hpp"

#include <gmock/gmock.h>

#include "node_files/node_file.hpp"
#include "settings/effective.hpp"
#include "settings/yaml.hpp"

namespace matriarch::node_files {
namespace {

namespace json = boost::json;
using testing::HasSubstr;

json::object made_by_create() {
  const Place place{.name = "db1", .address = "10.0.0.1", .data_dir = "/data", .bin_dir = "/usr/bin"};
  return first_node("orders", place, *make_passwords());
}

FormerServer server() {
  return {.port = 5432,
          .parameters = {{"work_mem", "7MB"},
                         {"max_connections", "300"},
                         {"data_directory", "/data"},
                         {"listen_addresses", "localhost"},
                         {"ssl_cert_file", "/etc/ssl/certs/ssl-cert-snakeoil.pem"},
                         {"synchronous_standby_names", "other"},
                         {"unix_socket_directories", "/tmp"},
                         {"restore_command", "cp /archive/%f %p"}},
          .hba = {"local all all peer", "host all app 10.0.0.0/24 md5"},
          .ident = {"map root postgres"},
          .slots = {{"old", json::object{{"type", "physical"}}}}};
}

TEST(FormerServer, KeepsWhatItsUsersRelyOn) {
  const auto tree = taking_over(made_by_create(), server());
  ASSERT_TRUE(tree) << tree.error();
  settings::Loaded loaded;
  loaded.raw = settings::parse_yaml(settings::to_yaml(*tree), "made.yml")->value.as_object();
  const auto effective = settings::make_settings(loaded, {}, {.purpose = settings::Purpose::kNode});
  for (const auto& complaint : effective.complaints) ADD_FAILURE() << settings::to_text(complaint);

  const auto& dynamic = tree->at("bootstrap").at("dcs").as_object();
  const auto& postgresql = dynamic.at("postgresql").as_object();
  EXPECT_EQ(json::serialize(postgresql.at("parameters")),
            R"({"max_connections":"300","unix_socket_directories":"/tmp","work_mem":"7MB"})");
  EXPECT_EQ(json::serialize(postgresql.at("recovery_conf")), R"({"restore_command":"cp /archive/%f %p"})");
  EXPECT_EQ(json::serialize(dynamic.at("slots")), R"({"old":{"type":"physical"}})");
  EXPECT_TRUE(dynamic.at("synchronous_mode").as_bool());
  EXPECT_FALSE(tree->at("postgresql").at("parameters").as_object().contains("unix_socket_directories"));
  const auto& access = postgresql.at("pg_hba").as_array();
  EXPECT_EQ(access.front(), "local all matriarch scram-sha-256");
  EXPECT_EQ(access.back(), "host all app 10.0.0.0/24 md5");
}

TEST(FormerServer, LetsItsAgentsInWhereTheirPasswordsAreOldHashes) {
  auto old = server();
  old.parameters["password_encryption"] = "md5";
  EXPECT_EQ(taking_over(made_by_create(), old)->at("bootstrap").at("dcs").at("postgresql").at("pg_hba").at(0),
            "local all matriarch md5");
}

TEST(FormerServer, AnAddressInACommentIsNoFile) {
  auto commented = server();
  commented.hba.emplace_back("host all all all md5 # ask @alice");
  EXPECT_TRUE(taking_over(made_by_create(), commented));
}

TEST(FormerServer, IsNotOpenedToTheNetworkUnawares) {
  auto open = server();
  open.hba.emplace_back("host all all all trust # for now");
  EXPECT_THAT(taking_over(made_by_create(), open).error(), HasSubstr("change that entry first"));
  open.parameters["listen_addresses"] = "*";
  EXPECT_TRUE(taking_over(made_by_create(), open)) << "as open as it was";
  open.hba.back() = "hostssl all all all trust";
  EXPECT_THAT(taking_over(made_by_create(), open).error(), HasSubstr("because ssl is off"));
  open.parameters["ssl"] = "true";
  EXPECT_TRUE(taking_over(made_by_create(), open)) << "as open as it was";
  auto local = server();
  local.hba.emplace_back("host all all 127.0.0.1/32 trust");
  EXPECT_TRUE(taking_over(made_by_create(), local));
}

TEST(FormerServer, SaysWhatWillBeDifferent) {
  auto old = server();
  old.parameters["ssl"] = "on";
  old.parameters["ssl_cert_file"] = "/etc/ssl/db.pem";
  old.parameters["synchronous_commit"] = "local";
  old.parameters["wal_keep_size"] = "0";
  old.tablespaces = {"/srv/fast"};
  old.parameters["shared_preload_libraries"] = "pg_stat_statements";
  EXPECT_THAT(changes_for(old),
              testing::ElementsAre(HasSubstr("listened only on localhost"), HasSubstr("/etc/ssl/db.pem"),
                                   HasSubstr("commits do not wait for a standby"),
                                   HasSubstr("synchronous_commit was local"), HasSubstr("slots.old=null"),
                                   HasSubstr("shared_preload_libraries = pg_stat_statements"), HasSubstr("/srv/fast")));
  const auto tree = taking_over(made_by_create(), old);
  const auto& kept = tree->at("bootstrap").at("dcs").at("postgresql").at("parameters").as_object();
  EXPECT_FALSE(kept.contains("synchronous_commit") || kept.contains("wal_keep_size"));
}

TEST(FormerServer, RefusesFilesThatOtherNodesDoNotHave) {
  for (const char* entry : {"host all @admins all md5", "include more.conf", "host\t@databases all all md5",
                            "host all bob,@admins all md5"}) {
    auto spread = server();
    spread.hba.emplace_back(entry);
    const auto refused = taking_over(made_by_create(), spread);
    ASSERT_FALSE(refused) << entry;
    EXPECT_THAT(refused.error(), HasSubstr("replace the reference with the file's content first"));
  }
}

}  // namespace
}  // namespace matriarch::node_files
