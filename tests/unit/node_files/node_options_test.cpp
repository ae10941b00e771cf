#include "node_files/node_options.hpp"
#include "host/addresses.hpp"

#include <gmock/gmock.h>

#include <filesystem>
#include <random>

#include "node_files/invitation.hpp"
#include "node_files/node_file.hpp"
#include "settings/address.hpp"

namespace matriarch::node_files {
namespace {

TEST(NodeOptions, MemoryIsReadAsPeopleWriteIt) {
  for (const char* text : {"2GB", "2 gb", "2G", "2Gi", "2GiB", "2048MB", " 2.0g\n"})
    EXPECT_EQ(read_memory(text), 2LL << 30) << text;
  for (const char* text : {"", "2", "2048", "GB", "-2GB", "2,5GB", "50%", "64MB", "1e30TB", "nanGB", "2GBs"})
    EXPECT_FALSE(read_memory(text)) << text;
}

TEST(NodeOptions, APortIsAWholeNumberThatPostgresqlCanHave) {
  EXPECT_EQ(read_port("5433\r\n"), 5433);
  for (const char* text : {"", "54O3", "5432x", "5432.0", "-5432", "70968", "543", "8008", "7400", "7401"})
    EXPECT_FALSE(read_port(text)) << text;
}

TEST(NodeOptions, AHostHasNothingAroundIt) {
  for (const char* text : {"10.0.0.1", "fd00::1", "db1", "db-1.example.org"}) EXPECT_TRUE(host::is_host(text)) << text;
  for (const char* text :
       {"", "10.0.0.1/24", "10.0.1", "10.0.0.256", "db1:5432", "[fd00::1]", "a,b", "https://db1", "a..b", "--json"})
    EXPECT_FALSE(host::is_host(text)) << text;
}

TEST(NodeOptions, EveryHostThatIsTakenComesBackOutOfTheFile) {
  constexpr std::string_view kCharacters = "01af:::..-_/,[] \n";
  std::mt19937 random(1);
  int taken = 0;
  for (int round = 0; round < 20'000; ++round) {
    std::string host(random() % 8, ' ');
    for (char& c : host) c = kCharacters[random() % kCharacters.size()];
    if (!host::is_host(host)) continue;
    ++taken;
    auto file = first_node("main", {.name = "db1", .address = host}, {});
    move_port(file, 5433);
    EXPECT_EQ(settings::parse_host_port(file.at("postgresql").at("connect_address").as_string(), 0),
              (model::HostPort{host, 5433}));
  }
  EXPECT_GT(taken, 100);
}

TEST(NodeOptions, ADirectoryCountsFromWhereItWasTyped) {
  const auto here = std::filesystem::current_path();
  EXPECT_EQ(read_directory("./pg/"), (here / "pg").string());
  EXPECT_EQ(read_directory("../pg"), (here.parent_path() / "pg").string());
  EXPECT_EQ(read_directory(""), std::string());
  EXPECT_FALSE(read_directory("/srv/a\nb"));
}

TEST(NodeOptions, WhatTheFileCouldNotSayNamesItsOption) {
  const auto complaint = [](const Place& place) {
    const auto checked = check_options_in(first_node("main", place, *make_passwords()));
    return checked ? std::string() : checked.error();
  };
  EXPECT_THAT(complaint({.name = "db1", .address = "localhost", .data_dir = "/no/data"}),
              testing::EndsWith("--address"));
  EXPECT_THAT(complaint({.name = "db1", .address = "10.0.0.1", .data_dir = "/no/data", .bin_dir = "/no/programs"}),
              testing::EndsWith("--bin-dir"));
}

TEST(NodeOptions, ATokenMayComeOutOfAFile) {
  const auto made = *make_invitation(make_authority()->certificate);
  const std::string token = to_token(made);
  for (const auto& text : {token + "\n", " " + token + "\r\n", "\xEF\xBB\xBF" + token})
    EXPECT_EQ(parse_token(text), made);
}

}  // namespace
}  // namespace matriarch::node_files
