// A log in numbered files of one directory, with a bound on their total size. No other file there is touched.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "system/error.hpp"
#include "system/fd.hpp"

namespace matriarch::system {

inline constexpr std::uint64_t kLeastLogSize = 16 << 20;

struct LogPlace {
  std::string directory;
  std::uint64_t most_bytes = 0;  // of all files. Less than kLeastLogSize counts as that
};

struct LogFile {
  std::uint64_t number = 0, size = 0;
};

// "DIRECTORY/postgresql-part-00000012.log".
std::string path_of_log_file(const std::string& directory, std::uint64_t number);
// The oldest first.
SystemResult<std::vector<LogFile>> list_log_files(const std::string& directory);

// The directory is created if it is missing. Only our user may read the files, and also the group if it may read the
// directory. The files may be removed, renamed or emptied at any time, and two writers may overlap.
class LogFileWriter {
 public:
  explicit LogFileWriter(LogPlace place) : place_(std::move(place)) {}

  // Removes from `lines` what it has written, which is whole lines only. REQUIRES: at most a sixteenth of the bound.
  SystemResult<void> append(std::string_view& lines);

 private:
  std::uint64_t most_of_a_file() const;
  SystemResult<void> open_with_room_for(std::size_t bytes);
  SystemResult<void> remove_oldest(const std::vector<LogFile>& full) const;

  LogPlace place_;
  std::string path_;
  Fd file_;
};

}  // namespace matriarch::system
