// Files as editors save them.
#include "settings/saved_text.hpp"

#include <gmock/gmock.h>

#include "settings/yaml.hpp"
#include "settings_of.hpp"

namespace matriarch::settings {
namespace {

using testing::HasSubstr;

std::string utf16(std::string_view ascii, bool is_little) {
  std::string bytes;
  for (const char c : ascii) bytes += is_little ? std::string{c, '\0'} : std::string{'\0', c};
  return bytes;
}

std::string error_of(std::string_view text) {
  const auto document = parse_yaml(text, "node.yml");
  return document ? "" : to_text(document.error());
}

TEST(SavedText, EncodingsAndLineEndsOfOtherSystems) {
  constexpr std::string_view kText = "a: 1\nb: 2\n";
  for (const std::string& saved : {std::string("\xEF\xBB\xBF") + std::string(kText), "\xFF\xFE" + utf16(kText, true),
                                   "\xFE\xFF" + utf16(kText, false), utf16(kText, true), utf16(kText, false),
                                   std::string("a: 1\r\nb: 2\r\n"), std::string("a: 1\rb: 2\r")}) {
    const auto document = parse_yaml(saved, "node.yml");
    ASSERT_TRUE(document) << to_text(document.error());
    EXPECT_EQ(document->value, (boost::json::value{{"a", 1}, {"b", 2}}));
  }
}

TEST(SavedText, WideCharactersArriveWholeOrNotAtAll) {
  using namespace std::string_literals;
  // Windows' line ends, U+010D, whose low byte is a carriage return, and a pair of surrogates.
  const auto document =
      parse_yaml("\xFF\xFE" + utf16("# x\r\na: ", true) + "\x0D\x01\x3D\xD8\x80\xDE" + utf16("\r\n", true), "node.yml");
  ASSERT_TRUE(document) << to_text(document.error());
  EXPECT_EQ(document->value, (boost::json::value{{"a", "č🚀"}}));
  EXPECT_THAT(error_of("\xFF\xFE\0\0\0\xD8\0\0"s), HasSubstr("throughout: save it as UTF-8"));
  EXPECT_THAT(error_of("\xFF\xFE" + utf16("a: 1\n", true) + "tags:\n  nofailover: true\n"),
              HasSubstr("is not valid UTF-16"));
  EXPECT_THAT(error_of("\xFF\xFE" + utf16("a: 1\n", true) + "b: 22\n"), HasSubstr("is not valid UTF-16"));
  EXPECT_THAT(error_of("\xFF\xFE" + utf16("a: 1\n", true) + "b: 222"), HasSubstr("is not valid UTF-16"));
  EXPECT_THAT(error_of("\xFF\xFE" + utf16("a: 1\n# x", true) + "\nb: 22"), HasSubstr("is not valid UTF-16"));
  EXPECT_THAT(error_of("\xFF\xFE\0\0a\0\0\0:\0\0\0"s), HasSubstr("may be in UTF-32: save it as UTF-8"));
  EXPECT_THAT(error_of("\0\0\xFE\xFF\0\0\0a\0\0\0:"s), HasSubstr("may be in UTF-32: save it as UTF-8"));
  EXPECT_EQ(read_saved_text("\xFE\xFF" + utf16("# ", false) + "\x54\x0C\x4E\x0A"), "# 同上");
  EXPECT_EQ(read_saved_text("\xFF\xFE" + utf16("# x\ra: 1\r\n", true)), "# x\na: 1\n");
  EXPECT_THAT(error_of("\xFF\xFE" + utf16("a: x", true) + "\0\xDC"s), HasSubstr("is not valid UTF-16"));
  EXPECT_THAT(error_of("\xFF\xFE" + utf16("a: x\0y"s, true)), HasSubstr("control character"));
  EXPECT_THAT(error_of(std::string(64, '\0')), HasSubstr("control character"));
  EXPECT_THAT(error_of("a: 1\n\0\0\0\0"s), HasSubstr("control character"));
}

TEST(SavedText, AQuoteThatIsNotClosedSwallowsNothing) {
  for (const char* open : {"\"DENY", "'DENY", "[DENY", "{DENY: 1", "[\"DENY]"}) {
    for (const char* end : {"", "\n", "\n\n", "\n  ", "\n\t\n "})
      EXPECT_NE(error_of(fmt::format("api:\n  header: {}\n  login:\n    user: op{}", open, end)), "") << open << end;
  }
  EXPECT_THAT(error_of("a: \"x\nb: 1\n"), HasSubstr("quotation mark"));
  EXPECT_EQ(parse_yaml("a: |+\n  x\n\n", "node.yml").value().value, (boost::json::value{{"a", "x\n\n"}}));
  EXPECT_EQ(parse_yaml("a: >\n x\n y\n ", "node.yml").value().value, (boost::json::value{{"a", "x y\n"}}));
  EXPECT_EQ(parse_yaml("|\n x\n", "node.yml").value().value, "x\n");
  EXPECT_EQ(parse_yaml("x\n", "node.yml").value().value, "x");
}

TEST(SavedText, ALastLineWithoutAColonIsRefused) {
  for (const char* text : {"a: 1\ntags:\n  x: 1\n  nofailover true", "a: 1\nb: 2\n\nnofailover true\n",
                           "a: 1\nb: 2\n\nname:db1", "a: 1\nb: 2\n\n'name'"}) {
    EXPECT_THAT(error_of(text), HasSubstr("node.yml:4")) << text;
  }
  for (const char* text : {"a: 1\nb:", "a: 1\nb: ~", "a: 1\n? b", "a: {b, c}", "a: {b: }", "a:\n- \n- b:", "a: 1\n:"})
    EXPECT_EQ(error_of(text), "") << text;
}

TEST(SavedText, ABlankThatIsNoneIsNamed) {
  EXPECT_THAT(error_of("scope: x\nname:\xC2\xA0n1\n"), HasSubstr("no-break space (U+00A0)"));
  EXPECT_THAT(error_of("tags:\n  a:\xC2\xA0true\n"), HasSubstr("no-break space"));
  EXPECT_THAT(error_of("a: 1\n\xC2\xA0\xC2\xA0"
                       "b: 2\n"),
              HasSubstr("no-break space"));
  EXPECT_THAT(error_of("\xE2\x80\x8Bscope: x\n"), HasSubstr("zero-width space"));
  EXPECT_EQ(error_of("reason: \"a:\xC2\xA0"
                     "b\"\nother: 22\xC2\xA0h\n"),
            "");
}

TEST(SavedText, TheLikelyCauseStandsBesideTheParsersWords) {
  EXPECT_THAT(error_of("a:\n  b: 1\n\tc: 2\n"), HasSubstr("line 3 is indented with a tab"));
  EXPECT_THAT(error_of("a: {user: x, password: %y}\n"), HasSubstr("begins with %: put it in quotes"));
  EXPECT_THAT(error_of("```yaml\na: 1\n```\n"), HasSubstr("line 1 is a Markdown code fence"));
  EXPECT_THAT(error_of("scope: x\nname:db1\nlog: {}\n"), HasSubstr("line 2 lacks a space after the colon"));
  EXPECT_THAT(error_of("a: @x\n"), HasSubstr("begins with @: put it in quotes"));
  EXPECT_THAT(error_of("a: *x\n"), HasSubstr("begins with *: put it in quotes"));
}

}  // namespace
}  // namespace matriarch::settings
