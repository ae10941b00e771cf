#include "system/log_pages.hpp"

#include <fcntl.h>

#include <algorithm>
#include <vector>

#include "system/log_files.hpp"
#include "system/log_lines.hpp"

namespace matriarch::system {
namespace {

constexpr std::size_t kPage = 4 * kLongestLogLine;

// A file that has just been rotated away is empty.
SystemResult<std::string> read_at(const std::string& path, std::uint64_t offset, std::size_t most) {
  constexpr int kFlags = O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK;
  // Updating the access time would be a write, which may hang. Only the file's owner can use O_NOATIME.
  Fd file(::open(path.c_str(), kFlags | O_NOATIME));
  if (!file && errno == EPERM) file.reset(::open(path.c_str(), kFlags));
  if (!file) return errno == ENOENT ? SystemResult<std::string>() : failed("open", path);
  std::string text(most, '\0');
  const ssize_t done = ::pread(file.get(), text.data(), most, static_cast<off_t>(offset));
  if (done < 0) return failed("read", path);
  text.resize(static_cast<std::size_t>(done));
  return text;
}

struct StampedLine {
  std::uint64_t offset = 0;
  std::string stamp = {};  // empty: there is no such line
};

// The first that begins at `offset` or after it, and before `end`.
SystemResult<StampedLine> next_stamped_line(const std::string& path, std::uint64_t offset, std::uint64_t end) {
  constexpr std::size_t kStep = 16 << 10, kOverlap = 64;  // the overlap fits a stamp
  for (; offset < end; offset += kStep) {
    // It begins with the byte before, which tells whether a line begins here.
    auto text = read_at(path, offset == 0 ? 0 : offset - 1, kStep + kOverlap);
    if (!text) return std::unexpected(text.error());
    if (offset == 0) text->insert(0, "\n");
    for (auto at = text->find('\n'); at < kStep && offset + at < end; at = text->find('\n', at + 1)) {
      const std::string_view stamp = stamp_of_line(std::string_view(*text).substr(at + 1));
      if (!stamp.empty()) return StampedLine{.offset = offset + at, .stamp = std::string(stamp)};
    }
  }
  return StampedLine();
}

// The offset of the first line from `since` on, found by bisection; the size of the file if there is no such line.
SystemResult<std::uint64_t> offset_since(const std::string& path, std::uint64_t size, std::string_view since) {
  std::uint64_t found = size;
  for (std::uint64_t low = 0, high = size; low < high;) {
    const std::uint64_t middle = low + (high - low) / 2;
    const auto line = next_stamped_line(path, middle, high);
    if (!line) return std::unexpected(line.error());
    const bool exists = !line->stamp.empty(), is_too_early = exists && line->stamp < since;
    if (exists && !is_too_early) found = line->offset;
    if (is_too_early)
      low = line->offset + 1;
    else
      high = middle;
  }
  return found;
}

// If no line is that late: the end of the last whole one. REQUIRES: there are files.
SystemResult<LogPosition> position_since(const std::string& directory, const std::vector<LogFile>& files,
                                         std::string_view since) {
  if (since.empty()) return LogPosition{.file = files.front().number};
  auto file = std::prev(files.end());
  for (; file != files.begin(); --file) {
    const auto first = next_stamped_line(path_of_log_file(directory, file->number), 0, file->size);
    if (!first) return std::unexpected(first.error());
    if (!first->stamp.empty() && first->stamp < since) break;
  }
  for (; file != files.end(); ++file) {
    const auto offset = offset_since(path_of_log_file(directory, file->number), file->size, since);
    if (!offset) return std::unexpected(offset.error());
    if (*offset < file->size) return LogPosition{.file = file->number, .offset = *offset};
  }
  const LogFile& newest = files.back();
  const std::uint64_t near_end = newest.size - std::min<std::uint64_t>(newest.size, kPage);
  return read_at(path_of_log_file(directory, newest.number), near_end, newest.size - near_end)
      .transform([&](const std::string& end) {
        return LogPosition{.file = newest.number, .offset = near_end + (end.rfind('\n') + 1)};
      });
}

}  // namespace

SystemResult<LogPage> read_log_page(const std::string& directory, LogPosition from, std::string_view since) {
  const auto files = list_log_files(directory);
  if (!files && files.error().code != ENOENT) return std::unexpected(files.error());
  if (!files || files->empty()) return LogPage{.lines = {}, .next = {}};
  const auto begin = from.file > 0 ? from : position_since(directory, *files, since);
  if (!begin) return std::unexpected(begin.error());

  auto file = std::ranges::lower_bound(*files, begin->file, {}, &LogFile::number);
  if (file == files->end()) file = files->begin();  // all files were removed, and numbering has restarted
  LogPage page{.lines = {}, .next = *begin, .has_gap = file->number != begin->file || file->size < begin->offset};
  if (page.has_gap) page.next = {.file = file->number};
  auto text = read_at(path_of_log_file(directory, file->number), page.next.offset, kPage);
  if (!text) return std::unexpected(text.error());

  page.lines = std::move(*text);
  page.has_gap = page.has_gap || (page.lines.empty() && page.next.offset < file->size);
  const bool is_full = page.lines.size() == kPage, is_newest = std::next(file) == files->end();
  const std::size_t whole = page.lines.rfind('\n') + 1;
  // The rest of the last line comes with the next page, unless a power cut has left it without an end.
  if (is_full ? whole > 0 : is_newest) page.lines.resize(whole);
  page.next.offset += page.lines.size();
  if (!page.lines.empty() && !page.lines.ends_with('\n')) page.lines += '\n';
  if (!is_full && !is_newest) page.next = {.file = std::next(file)->number};
  page.has_more = is_full || !is_newest;
  return page;
}

}  // namespace matriarch::system
