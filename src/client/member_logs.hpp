// PostgreSQL's logs of several members, merged by time. Only one page of each log is held in memory.
#pragma once

#include <deque>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "model/names.hpp"
#include "model/server_log.hpp"

namespace matriarch::client {

struct PageOfLog {
  std::string lines;
  model::LogAnswer answer;
};

// Reads from files on this host.
model::Result<PageOfLog> read_own_log(const std::string& directory, const model::LogQuestion& question);

struct LogEntry {
  std::string stamp;  // system/log_lines.hpp
  std::string text;   // after the stamp, with the lines that continue it, and without the last line feed
};

// Lines that continue an entry of the previous page become an entry with `stamp_before`.
std::deque<LogEntry> entries_in(std::string_view lines, const std::string& stamp_before);

class MergedLogs {
 public:
  using Ask = std::function<model::Result<PageOfLog>(const model::LogQuestion&)>;
  using Warn = std::function<void(const std::string& text)>;
  // Returns false to stop reading.
  using Take = std::function<bool(const std::string& member, const LogEntry& entry)>;

  // `since`: ISO 8601; empty: from the beginning.
  MergedLogs(std::string since, Warn warn) : since_(std::move(since)), warn_(std::move(warn)) {}

  // A member that is already known continues from its position, and is read with `ask` from now on.
  void add(const std::string& member, Ask ask);
  // Reads what has been written since the last call. An unreachable member causes one warning, and is asked again next
  // time. Returns how many members answered.
  std::size_t read_on(const Take& take);

 private:
  struct Source {
    std::string member;
    Ask ask;
    model::LogQuestion next;
    std::deque<LogEntry> entries = {};
    std::string last_stamp = {};
    std::string ends_at = {};  // bounds this call, even if the member writes faster than we read
    bool has_more = false, has_failed = false;
  };
  void fill(Source& source) const;

  std::string since_;
  Warn warn_;
  std::vector<Source> sources_;
};

}  // namespace matriarch::client
