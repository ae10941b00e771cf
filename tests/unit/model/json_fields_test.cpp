#include "model/json_fields.hpp"

#include <gmock/gmock.h>

#include <map>

namespace matriarch::model {
namespace {

struct Crate {
  static constexpr bool kOmitsDefaults = true;
  std::string label = "none";
  std::uint8_t item_count = 0;
  std::vector<std::string> owners = {};
  std::optional<bool> is_open = {};
};
BOOST_DESCRIBE_STRUCT(Crate, (), (label, item_count, owners, is_open))

TEST(JsonFields, WhatIsMissingOrOfAnotherTypeReadsAsEmpty) {
  for (const char* text : {"null", "[1]", "{}", R"({"a":null})", R"({"a":-1.5})"}) {
    const auto document = boost::json::parse(text);
    EXPECT_EQ(text_at(object_at(document, "a"), "b"), "") << text;
    EXPECT_TRUE(array_at(document, "a").empty() && flag_at(document, "a", true)) << text;
    EXPECT_EQ(field_at<unsigned>(document, "a", 7), 7U) << text;
  }
}

TEST(JsonFields, APathTellsNullFromMissing) {
  const auto document = boost::json::parse(R"({"a":{"b":null,"c":1}})");
  EXPECT_TRUE(find_by_path(document, "a.b")->is_null());
  EXPECT_EQ(find_by_path(document, "a.d"), nullptr);
  EXPECT_EQ(find_by_path(document, "a.c.d"), nullptr);
}

TEST(JsonCodec, AStructKeepsItsDefaultWhereAValueDoesNotFit) {
  const auto crate = decode<Crate>(boost::json::parse(R"({"label":3,"item_count":300,"owners":["a",1,"b"],"x":1})"));
  EXPECT_EQ(boost::json::serialize(encode(crate)), R"({"owners":["a","b"]})");
}

TEST(JsonCodec, WhatIsWrittenIsReadBack) {
  const Crate crate{"tools", 3, {"a"}, false};
  EXPECT_EQ(encode(decode<Crate>(encode(crate))), encode(crate));
}

}  // namespace
}  // namespace matriarch::model
