#include <gmock/gmock.h>

#include "operations/steps/import/meaning.hpp"

namespace matriarch::operations::importing {
namespace {

TEST(ImportSettings, OnlyTheServersOwnCount) {
  ServerSettings settings;
  take_settings({{"TimeZone", "Asia/Tokyo", "database"},
                 {"DateStyle", "ISO, DMY", "configuration file"},
                 {"search_path", "mine", "user"},
                 {"lc_time", "C", "database user"},
                 {"work_mem", "4096", "default"}},
                settings);
  take_settings({{"lc_time", "de_DE", "command line"}}, settings);
  EXPECT_EQ(settings.values, (Texts{{"DateStyle", "ISO, DMY"}, {"lc_time", "de_DE"}}));
  EXPECT_EQ(settings.hidden, Words{"search_path"});
}

TEST(ImportSettings, OneThatASideLacksDoesNotDiffer) {
  EXPECT_EQ(settings_that_differ({{"a", "1"}, {"b", "1"}, {"c", "1"}}, {{"a", "1"}, {"b", "2"}, {"d", "2"}}),
            (Texts{{"b", "1"}}));
}

TEST(ImportSettings, TheAdviceSurvivesTheShellAndYaml) {
  EXPECT_EQ(options_that_set({{"TimeZone", "Asia/Tokyo"}, {"search_path", R"("$user", shop)"}}),
            R"(-p timezone=Asia/Tokyo -p 'search_path="\"$user\", shop"')");
}

}  // namespace
}  // namespace matriarch::operations::importing
