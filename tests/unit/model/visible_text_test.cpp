#include "model/visible_text.hpp"

#include <gtest/gtest.h>

namespace matriarch::model {
namespace {

TEST(VisibleText, WhatMovesTheCursorOrForgesALineIsWrittenOut) {
  EXPECT_EQ(on_one_line("a\nb\r\x1b[2J\x7f\tc"), "a\\nb\\r\\x1b[2J\\x7f\tc");
  EXPECT_EQ(on_one_line("\xC2\x9B"
                        "31m \xE2\x80\xAE \xE2\x80\xA8"),
            "\\u009b31m \\u202e \\u2028");
  EXPECT_EQ(on_one_line("\xFF\xC3"), "\\xff\\xc3");
  EXPECT_EQ(with_its_lines("a\nb\x1b"), "a\nb\\x1b");
}

TEST(VisibleText, OfSingleBytesOnlyPrintableAsciiAndTheTabPass) {
  for (int byte = 0; byte < 256; ++byte) {
    const std::string text = std::string("ab") + static_cast<char>(byte) + "cd";
    EXPECT_EQ(on_one_line(text) == text, byte == '\t' || (byte >= 0x20 && byte < 0x7F)) << byte;
  }
}

TEST(VisibleText, TextStaysAsItIs) {
  for (const char* text : {"", "Wartung f\xC3\xBCr 22\xC2\xA0h", "\xF0\x9F\x90\x98 \xD7\xA9", "C:\\new 'x' \"y\""}) {
    EXPECT_EQ(on_one_line(text), text);
    EXPECT_EQ(with_its_lines(text), text);
  }
}

}  // namespace
}  // namespace matriarch::model
