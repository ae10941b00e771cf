#include "setup/nodes/unmet_needs.hpp"

#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>
#include <regex>

#include "system/locales.hpp"

namespace matriarch::setup {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

TEST(UnmetNeeds, ALibraryIsLookedForAsPostgresqlWould) {
  const std::string place = testing::TempDir() + "unmet-needs";
  for (const char* file : {"/lib/here.so", "/lib/plugins/local.so", "/own/elsewhere.so"}) {
    std::filesystem::create_directories(std::filesystem::path(place + file).parent_path());
    std::ofstream(place + file).put('x');
  }
  model::HostNeeds needs{
      .libraries = {"here", "here.so", "$libdir/plugins/local", place + "/own/elsewhere", "elsewhere", "plugins"}};
  EXPECT_THAT(unmet_needs(needs, place + "/lib"), ElementsAre(HasSubstr("elsewhere:"), HasSubstr("plugins:")));
  needs.library_path = place + "/own:$libdir";
  EXPECT_THAT(unmet_needs(needs, place + "/lib"), ElementsAre(HasSubstr("plugins:")));
  std::filesystem::remove_all(place);
}

TEST(UnmetNeeds, AnotherCLibraryCountsOnlyWhereTextIsSortedByIt) {
  EXPECT_THAT(unmet_needs({.locales = {{"C.UTF-8", ""}}}, ""), ElementsAre());
  EXPECT_THAT(unmet_needs({.locales = {{"C.UTF-8", system::c_library_version()}}}, ""), ElementsAre());
  EXPECT_THAT(unmet_needs({.locales = {{"C.UTF-8", "2.17"}, {"xx_XX.UTF-8", "2.17"}}}, ""),
              ElementsAre(HasSubstr("lacks the locale xx_XX.UTF-8"), HasSubstr("collations use version 2.17")));
}

TEST(UnmetNeeds, AnotherVersionOfIcuIsFoundByAskingPostgresql) {
  const std::string programs = "/usr/lib/postgresql/15/bin";
  if (!std::filesystem::exists(programs)) GTEST_SKIP() << "PostgreSQL 15 is not installed";
  EXPECT_EQ(why_icu_differs({}, "/nowhere"), "");
  const std::string said = why_icu_differs({.icu_locales = {{"de-DE", "153.14"}}}, programs);
  std::smatch here;
  ASSERT_TRUE(
      std::regex_search(said, here, std::regex(R"(version ([\d.]+) of the collation de-DE.* uses version 153\.14,)")))
      << said;
  EXPECT_EQ(why_icu_differs({.icu_locales = {{"de-DE", here[1]}}}, programs), "");
}

}  // namespace
}  // namespace matriarch::setup
