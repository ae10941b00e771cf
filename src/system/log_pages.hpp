// Reads the files of log_files.hpp, a page at a time, while they are written and rotated.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "system/error.hpp"

namespace matriarch::system {

struct LogPosition {
  std::uint64_t file = 0, offset = 0;  // files count from 1
};

struct LogPage {
  std::string lines;  // whole ones
  LogPosition next;
  bool has_more = false;
  bool has_gap = false;  // lines before these were removed before they were read
};

// From `from` on. If that names no file: from the first line whose stamp is `since` or later, which takes a few reads
// however large the log is. A directory that does not exist has no lines.
SystemResult<LogPage> read_log_page(const std::string& directory, LogPosition from, std::string_view since);

}  // namespace matriarch::system
