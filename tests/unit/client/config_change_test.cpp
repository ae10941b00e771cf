#include "client/configuring/config_change.hpp"

#include <gtest/gtest.h>

#include "settings/dynamic.hpp"
#include "unit/ctl/sample.hpp"

namespace matriarch::client {
namespace {

using ctl::object;

TEST(SetValue, ReadsYaml) {
  struct {
    const char *before, *assignment, *after;
  } const rows[] = {
      {"{}", "a=on", R"({"a":true})"},
      {"{}", "a=0x10", R"({"a":16})"},
      {"{}", "a=1_000", R"({"a":1000})"},
      {"{}", "a=1e3", R"({"a":"1e3"})"},
      {"{}", "a=12.0e+03", R"({"a":12000.0})"},
      {"{}", "a=8MB", R"({"a":"8MB"})"},
      {"{}", "a='on'", R"({"a":"on"})"},
      {"{}", "a=[x, 1]", R"({"a":["x",1]})"},
      {"{}", "a={b: 1}", R"({"a":{"b":1}})"},
      {"{}", "a=b=c", R"({"a":"b=c"})"},
      {"{}", " a.b.c =1", R"({"a":{"b":{"c":1}}})"},
      {R"({"a":5})", "a.b=1", R"({"a":{"b":1}})"},
      {"{}", "postgresql.parameters.plpgsql.x=1", R"({"postgresql":{"parameters":{"plpgsql.x":1}}})"},
      {R"({"postgresql":{"use_slots":true,"parameters":{"x":1}}})", "postgresql.parameters.x=", R"({"postgresql":{"use_slots":true}})"},
      {R"({"postgresql":{"parameters":{"x":1}},"ttl":5})", "postgresql.parameters.x=~", R"({"ttl":5})"},
      {R"({"a":1})", "b=null", R"({"a":1})"},
      {R"({"a":1})", "a.b=null", R"({"a":1})"},
      // What YAML takes for a sign of its own is meant as text.
      {"{}", "a=%x", R"({"a":"%x"})"},
      {"{}", "a=!aNULL:HIGH", R"({"a":"!aNULL:HIGH"})"},
      {"{}", "a=*", R"({"a":"*"})"},
      {"{}", "a=@x", R"({"a":"@x"})"},
      {"{}", "a=\"x", R"({"a":"\"x"})"},
      {"{}", "postgresql.parameters.log_line_prefix=%m [%p] ", R"({"postgresql":{"parameters":{"log_line_prefix":"%m [%p] "}}})"},
      {"{}", "postgresql.parameters.log_line_prefix=[%p] ", R"({"postgresql":{"parameters":{"log_line_prefix":"[%p] "}}})"},
      {"{}", "postgresql.parameters.search_path=\"$user\", public", R"({"postgresql":{"parameters":{"search_path":"\"$user\", public"}}})"},
      {"{}", "postgresql.parameters.archive_command=cp %p /a #b", R"({"postgresql":{"parameters":{"archive_command":"cp %p /a #b"}}})"},
      {"{}", "postgresql.parameters.archive_command=# keep\ncp %p /a", R"({"postgresql":{"parameters":{"archive_command":"# keep\ncp %p /a"}}})"},
      {"{}", "postgresql.parameters.archive_command=true", R"({"postgresql":{"parameters":{"archive_command":"true"}}})"},
      {"{}", "postgresql.parameters.application_name=007", R"({"postgresql":{"parameters":{"application_name":"007"}}})"},
      {"{}", "postgresql.parameters.x=a: b", R"({"postgresql":{"parameters":{"x":"a: b"}}})"},
      {"{}", "postgresql.parameters.work_mem = 16MB", R"({"postgresql":{"parameters":{"work_mem":"16MB"}}})"},
      {"{}", "postgresql.parameters.log_line_prefix=''", R"({"postgresql":{"parameters":{"log_line_prefix":""}}})"},
      {R"({"postgresql":{"parameters":{"timezone":"a"}}})", "postgresql.parameters.TimeZone=b", R"({"postgresql":{"parameters":{"TimeZone":"b"}}})"},
      {R"({"postgresql":{"parameters":{"timezone":"a"}}})", "postgresql.parameters.TimeZone=", "{}"},
      {"{}", "postgresql.parameters.x='a'", R"({"postgresql":{"parameters":{"x":"a"}}})"},
  };
  for (const auto& row : rows) {
    auto document = object(row.before);
    const auto set = set_value(document, row.assignment);
    ASSERT_TRUE(set) << row.assignment << ": " << set.error();
    EXPECT_EQ(model::write_json(document), row.after) << row.before << " " << row.assignment;
  }
  auto document = object("{}");
  EXPECT_EQ(set_value(document, "nothing").error(), "Invalid parameter setting nothing");
  EXPECT_FALSE(set_value(document, "a=[1"));
  EXPECT_EQ(set_value(document, "caf\xE9=1").error(), "Invalid parameter setting: the name is not valid UTF-8");
  EXPECT_FALSE(set_value(document, "\xFF\xFExy=1"));  // in a file this would be UTF-16
  EXPECT_TRUE(document.empty());
}

TEST(Configuration, MustNotBeDeeperThanNodesRead) {
  auto document = object("{}");
  ASSERT_TRUE(set_value(document, "a.b.c=1"));
  EXPECT_TRUE(settings::can_be_stored(document));
  std::string path = "a";
  for (int level = 0; level < 40; ++level) path += ".a";
  ASSERT_TRUE(set_value(document, path + "=1"));
  EXPECT_FALSE(settings::can_be_stored(document));
}

TEST(InOldOrder, KeepsTheStoresOrder) {
  EXPECT_EQ(model::write_json(in_old_order(object(R"({"a":{"x":1,"y":2},"b":2,"c":3})"), object(R"({"c":0,"a":{"y":0},"z":1})"))), R"({"c":3,"a":{"y":2,"x":1},"b":2})");
}

}  // namespace
}  // namespace matriarch::client
