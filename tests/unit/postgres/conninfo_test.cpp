// Connection strings between a server and a libpq of different ages.
#include "postgres/formats/conninfo.hpp"

#include <gtest/gtest.h>

#include <random>

namespace matriarch::postgres {
namespace {

TEST(Conninfo, KeywordsOfANewerServerHideNoOthers) {
  std::mt19937 dice(1);
  const auto any_value = [&] {
    constexpr std::string_view kLetters = "ab '\\=\t\n,";
    std::string text(dice() % 6, ' ');
    for (char& letter : text) letter = kLetters[dice() % kLetters.size()];
    return text;
  };
  for (int round = 0; round < 1000; ++round) {
    const Conninfo known{{"host", any_value()}, {"port", any_value()}, {"options", any_value()}};
    const std::string text = "newer=1 " + render(known, 190000) + R"( newest = 'it\'s host=other')";
    ASSERT_EQ(parse_conninfo_of_server(text), known) << text;
  }
  EXPECT_FALSE(parse_conninfo_of_server("no such keyword"));
}

}  // namespace
}  // namespace matriarch::postgres
