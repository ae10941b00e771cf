// The lines of a log in our files. Each begins with the time of its arrival, whatever prefix and zone the server has,
// so that files can be searched and merged by time. A line that begins with a tab continues the one before it.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

namespace matriarch::system {

inline constexpr std::size_t kLongestLogLine = 256 << 10;  // the rest of a longer one continues on the next

// "2030-03-04 10:52:27.123 UTC", as PostgreSQL's %m. Stamps compare as their times do.
std::string log_stamp(std::chrono::system_clock::time_point time);
// The stamp that the line begins with; empty if it has none.
std::string_view stamp_of_line(std::string_view line);

// Takes a log in pieces of any size, and gives whole lines.
class LogStamper {
 public:
  // A time that PostgreSQL has put first (%m or %t) is replaced by `stamp`.
  std::string take(std::string_view bytes, std::string_view stamp);
  // The last line, if it had no end.
  std::string finish(std::string_view stamp);

 private:
  std::string unfinished_;
};

}  // namespace matriarch::system
