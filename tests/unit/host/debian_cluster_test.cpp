#include "host/debian_cluster.hpp"

#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>

#include "unit/system/a_directory.hpp"

namespace matriarch::host {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

// As Patroni leaves it: the package's file is included by the one that is written.
TEST(DebianCluster, UpgradedDataIsNoLongerListedForTheOldVersion) {
  if (!std::filesystem::exists("/usr/bin/pg_lsclusters")) GTEST_SKIP() << "this is no Debian";
  const system::ADirectory top;
  for (const char* directory : {"etc/15/main", "etc/15/other", "upgraded", "untouched"})
    std::filesystem::create_directories(top / directory);
  std::ofstream(top / "etc/15/main/postgresql.conf") << "include 'postgresql.base.conf'\nport = 5432\n";
  std::ofstream(top / "etc/15/main/postgresql.base.conf") << "data_directory = '" << top / "upgraded" << "'\t# ours\n";
  std::ofstream(top / "etc/15/other/postgresql.conf")
      << "data_directory = '" << top / "untouched" << "'\nport = 5433\n";
  const auto listed = [&] {
    return output_of({"env", "PG_CLUSTER_CONF_ROOT=" + top / "etc", "pg_lsclusters"}).value();
  };
  ASSERT_THAT(listed(), HasSubstr(top / "upgraded"));

  ASSERT_TRUE(take_off_list(top / "upgraded", "15", top / "etc"));
  EXPECT_THAT(listed(), Not(HasSubstr(top / "upgraded")));
  EXPECT_THAT(listed(), HasSubstr(top / "untouched"));
  EXPECT_TRUE(take_off_list(top / "upgraded", "15", top / "etc"));
  EXPECT_TRUE(take_off_list(top / "upgraded", "14", top / "etc"));
}

}  // namespace
}  // namespace matriarch::host
