#include "client/member_logs.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "model/text.hpp"
#include "model/timestamp.hpp"
#include "system/log_lines.hpp"
#include "system/log_pages.hpp"

namespace matriarch::client {

model::Result<PageOfLog> read_own_log(const std::string& directory, const model::LogQuestion& question) {
  const std::string now = system::log_stamp(std::chrono::system_clock::now());
  const auto since = model::parse_timestamp(question.since);
  auto page =
      system::read_log_page(directory, {question.file, question.offset}, since ? system::log_stamp(*since) : "");
  if (!page) return std::unexpected("cannot " + page.error().message());
  return PageOfLog{std::move(page->lines), {page->next.file, page->next.offset, page->has_more, page->has_gap, now}};
}

std::deque<LogEntry> entries_in(std::string_view lines, const std::string& stamp_before) {
  std::deque<LogEntry> entries;
  for (const std::string_view line : model::split(lines, '\n')) {
    if (line.empty()) continue;
    if (const std::string_view stamp = system::stamp_of_line(line); !stamp.empty())
      entries.push_back({std::string(stamp), std::string(line.substr(stamp.size() + 1))});
    else if (entries.empty())
      entries.push_back({stamp_before, std::string(line)});
    else
      entries.back().text.append("\n").append(line);
  }
  return entries;
}

void MergedLogs::add(const std::string& member, Ask ask) {
  if (const auto known = std::ranges::find(sources_, member, &Source::member); known != sources_.end())
    known->ask = std::move(ask);
  else
    sources_.push_back({.member = member, .ask = std::move(ask), .next = {.since = since_}});
}

std::size_t MergedLogs::read_on(const Take& take) {
  for (Source& source : sources_) {
    source.has_more = true;
    source.ends_at.clear();
    fill(source);
  }
  // Among equal timestamps the previous member continues, so that no entry is split.
  for (Source* last = nullptr;;) {
    Source* first = last != nullptr && !last->entries.empty() ? last : nullptr;
    for (Source& source : sources_) {
      if (!source.entries.empty() && (first == nullptr || source.entries.front().stamp < first->entries.front().stamp))
        first = &source;
    }
    if (first == nullptr || !take(first->member, first->entries.front())) break;
    first->entries.pop_front();
    fill(*first);
    last = first;
  }
  return static_cast<std::size_t>(std::ranges::count(sources_, false, &Source::has_failed));
}

void MergedLogs::fill(Source& source) const {
  while (source.entries.empty() && source.has_more) {
    const auto page = source.ask(source.next);
    if (!page && !source.has_failed)
      warn_(fmt::format("could not read the log of {}: {}", source.member, page.error()));
    source.has_failed = !page;
    source.has_more = page && page->answer.has_more;
    if (!page) return;
    if (page->answer.has_gap)
      warn_(fmt::format("some log lines of {} were removed by log rotation before they could be read", source.member));
    source.next.file = page->answer.file;
    source.next.offset = page->answer.offset;
    source.entries = entries_in(page->lines, source.last_stamp);
    if (!source.entries.empty()) source.last_stamp = source.entries.back().stamp;
    if (source.ends_at.empty()) source.ends_at = page->answer.now;
    // Lines with a future timestamp were written before a clock was set back, and do not end the read.
    if (source.last_stamp > source.ends_at && source.last_stamp <= page->answer.now) source.has_more = false;
  }
}

}  // namespace matriarch::client
