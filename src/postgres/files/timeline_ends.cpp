#include "postgres/files/timeline_ends.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <vector>

#include "postgres/files/stand_ins.hpp"
#include "postgres/formats/wal_file.hpp"
#include "system/fd.hpp"
#include "system/file.hpp"

namespace matriarch::postgres {
namespace {

namespace fs = std::filesystem;

std::string reason(int error) {
  return std::error_code(error, std::generic_category()).message();
}

bool copy_part(int from, int to, std::uint64_t begin, std::uint64_t end) {
  std::vector<char> buffer(1 << 20);
  for (std::uint64_t done = begin; done < end;) {
    const auto wanted = std::min<std::uint64_t>(buffer.size(), end - done);
    const ssize_t size = ::pread(from, buffer.data(), wanted, static_cast<off_t>(done));
    if (size <= 0 || ::pwrite(to, buffer.data(), static_cast<std::size_t>(size), static_cast<off_t>(done)) != size) {
      return false;
    }
    done += static_cast<std::uint64_t>(size);
  }
  return true;
}

// Whether `path` still names the open file. The server may have recycled it meanwhile, under another name.
bool still_is(const std::string& path, int fd) {
  struct stat named{}, open{};
  return ::stat(path.c_str(), &named) == 0 && ::fstat(fd, &open) == 0 && named.st_ino == open.st_ino;
}

// Copies the first `length` bytes. The copy gets the full size, as the server expects of a file that it may recycle.
FileResult copy_segment(const std::string& source, const std::string& target, std::uint64_t length, mode_t mode) {
  const std::string temporary =
      fs::path(target).replace_filename("xlogtemp.matriarch");  // a server removes these when it starts
  const system::Fd from(::open(source.c_str(), O_RDONLY | O_CLOEXEC));
  const system::Fd to(::open(temporary.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode));
  errno = 0;
  const bool is_copied = from && to && copy_part(from.get(), to.get(), 0, length) && still_is(source, from.get());
  const int failed = is_copied ? ::posix_fallocate(to.get(), 0, ::lseek(from.get(), 0, SEEK_END)) : errno;
  if (!is_copied || failed != 0 || ::fsync(to.get()) != 0) {
    const std::string why = reason(failed != 0 ? failed : errno);
    ::unlink(temporary.c_str());
    return std::unexpected(fmt::format("could not copy {} to {}: {}", source, target, why));
  }
  return system::rename_durably(temporary, target).transform_error(&system::SystemError::message);
}

// Marks a file that we create as archived, since it has only the beginning. The archive has, or will get, the complete
// file from the server that was on that timeline.
FileResult keep_from_archive(const std::string& wal, const std::string& name) {
  const std::string path = fmt::format("{}/archive_status/{}.done", wal, name);
  if (!system::Fd(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600))) {
    return std::unexpected(fmt::format("could not create {}: {}", path, reason(errno)));
  }
  return {};
}

// Offsets in page headers (xlog_internal.h): xlp_pageaddr, and xlp_xlog_blcksz in a file's first page.
constexpr std::uint64_t kPageAddressAt = 8, kPageSizeAt = 36;

template <typename Number>
Number number_in(const system::Fd& file, std::uint64_t at) {
  Number number = 0;
  return ::pread(file.get(), &number, sizeof number, static_cast<off_t>(at)) == sizeof number ? number : 0;
}

// `address`: the position of the files' first byte. Pages that were not written hold zeros, or WAL of long ago.
FileResult complete_beginning(const std::string& hidden, const std::string& begun, std::uint64_t address,
                              std::uint64_t length) {
  const system::Fd from(::open(hidden.c_str(), O_RDONLY | O_CLOEXEC)), to(::open(begun.c_str(), O_RDWR | O_CLOEXEC));
  if ((!from || !to) && errno == ENOENT) return {};
  if (!from || !to) return std::unexpected(fmt::format("could not open {} and {}: {}", hidden, begun, reason(errno)));
  const std::uint64_t page = number_in<std::uint32_t>(from, kPageSizeAt);
  const auto written_from = [&](const system::Fd& file, std::uint64_t at) {
    while (page > 0 && at < length && number_in<std::uint64_t>(file, at + kPageAddressAt) == address + at) at += page;
    return std::min(at, length);
  };
  // A WAL sender splits at page boundaries, so the last page shows whether everything has arrived.
  if (page == 0 || written_from(to, (length - 1) / page * page) == length) return {};
  const std::uint64_t received = written_from(to, 0);
  std::uint64_t held = written_from(from, 0);
  if (held < length) held -= std::min(held, page);  // it ends somewhere in that page
  if (held <= received) return {};
  const std::uint64_t last_page = received - std::min(received, page);  // it may have come in part
  if (copy_part(from.get(), to.get(), last_page, held) && ::fdatasync(to.get()) == 0) return {};
  return std::unexpected(fmt::format("could not complete {} from {}: {}", begun, hidden, reason(errno)));
}

bool is_written_to_its_end(const std::string& path, std::uint64_t address, std::uint64_t size) {
  const system::Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  const std::uint64_t page = file ? number_in<std::uint32_t>(file, kPageSizeAt) : 0;
  return page > 0 && page <= size &&
         number_in<std::uint64_t>(file, size - page + kPageAddressAt) == address + size - page;
}

}  // namespace

std::uint64_t segment_size(const std::string& wal) {
  std::error_code error;
  for (fs::directory_iterator entry(wal, error), end; !error && entry != end; entry.increment(error)) {
    if (!is_wal_file(entry->path().filename().string())) continue;
    const std::uint64_t size = entry->file_size(error);
    if (!error) return size;
    error.clear();  // it was removed just now
  }
  return 0;
}

FileResult hide_abandoned_wal(const std::string& data_directory, model::Timeline above, model::Lsn replayed) {
  const std::string wal = data_directory + "/pg_wal/";
  const model::Timeline newest = newest_history_file(data_directory);
  const std::uint64_t size = segment_size(wal);
  if (size == 0 || newest <= above) return {};
  const auto history = read_history_file(data_directory, newest).lines;
  const auto ended = std::ranges::find_if(history, [&](const auto& line) { return line.lsn == replayed; });
  if (ended == history.end()) return {};
  const model::Timeline next = ended + 1 == history.end() ? newest : (ended + 1)->timeline;
  const std::uint64_t length = replayed.value % size;
  const std::string old = wal_file_name(ended->timeline, replayed, size), begun = wal_file_name(next, replayed, size);
  if (system::exists(wal + begun) || !is_written_to_its_end(wal + old, replayed.value - length, size)) return {};
  return keep_from_archive(wal, begun).and_then([&] {
    return copy_segment(wal + old, wal + begun, length, file_mode_in(data_directory));
  });
}

FileResult complete_timeline_beginnings(const std::string& data_directory, model::Timeline above) {
  const std::string wal = data_directory + "/pg_wal/";
  const model::Timeline newest = newest_history_file(data_directory);
  const std::uint64_t size = segment_size(wal);
  for (model::Timeline begun{above.value + 1}; size != 0 && begun <= newest; ++begun.value) {
    const auto history = read_history_file(data_directory, begun).lines;
    const std::uint64_t length = history.empty() ? 0 : history.back().lsn.value % size;
    if (length == 0) continue;
    const auto& ended = history.back();
    auto done = complete_beginning(wal + wal_file_name(ended.timeline, ended.lsn, size),
                                   wal + wal_file_name(begun, ended.lsn, size), ended.lsn.value - length, length);
    if (!done) return done;
  }
  return {};
}

model::Result<std::vector<std::string>> restore_timeline_ends(const std::string& data_directory,
                                                              model::Timeline timeline) {
  const std::string wal = data_directory + "/pg_wal";
  const auto path = [&](const std::string& name) { return fmt::format("{}/{}", wal, name); };
  const std::uint64_t size = segment_size(wal);
  const auto history = read_history_file(data_directory, timeline).lines;
  std::vector<std::string> made;
  if (size == 0 || history.size() < 2) return made;
  // The newest first, because a recreated file may be the source for the one before it.
  model::Timeline after = timeline;
  for (std::size_t i = history.size() - 1; i > 0; after = history[i].timeline, --i) {
    const auto& ended = history[i];
    const model::Lsn began = history[i - 1].lsn;
    const std::string name = wal_file_name(ended.timeline, began, size), next = wal_file_name(after, began, size);
    const bool is_one_file = began.value / size == ended.lsn.value / size;
    if (!is_one_file || system::exists(path(name)) || !system::exists(path(next))) continue;
    const auto free = system::free_space(wal);
    if (!free || *free / 4 < size) return std::unexpected(std::string("the disk is nearly full"));
    auto done = keep_from_archive(wal, name);
    if (done) done = copy_segment(path(next), path(name), ended.lsn.value % size, file_mode_in(data_directory));
    if (!done) return std::unexpected(done.error());
    made.push_back(name);
  }
  return made;
}

}  // namespace matriarch::postgres
