// Whole sections come and go in a file that somebody else wrote.
#include <gtest/gtest.h>

#include "node_files/yaml_edit.hpp"

namespace matriarch::node_files {
namespace {

TEST(Sections, OneThatIsAddedAndRemovedLeavesTheFileAsItWas) {
  for (const std::string file : {"a: 1\n# last\n", "---\r\na: 1\r\n",
                                 "\xEF\xBB\xBF"
                                 "a: 1\n",
                                 "a: 1\n...\n"}) {
    const auto longer = with_sections(file, {{"embedded", {{"peers", {"a", "b", "c"}}, {"secret", "#: x"}}}});
    ASSERT_TRUE(longer) << file;
    EXPECT_EQ(without_section(longer.value_or(""), "embedded"), file);
  }
}

TEST(Sections, ACommentTakesThePlaceAndTheNeighboursKeepTheirs) {
  EXPECT_EQ(without_section("a: 1\netcd:\n  # ours\n  hosts:\n  - x\n\n  - y\n# of b\nb: 2\n", "etcd", "# gone"),
            "a: 1\n# gone\n# of b\nb: 2\n");
}

TEST(Sections, WhatOthersShareIsLeftAlone) {
  EXPECT_FALSE(without_section("etcd:\n  cacert: &ca /ca\nctl:\n  cacert: *ca\n", "etcd"));
  EXPECT_FALSE(without_section(R"({"a": 1, "etcd": {"host": "h"}})", "etcd"));
}

}  // namespace
}  // namespace matriarch::node_files
