#include "postgres/files/kept_wal.hpp"

#include <fmt/format.h>

#include "postgres/files/local_files.hpp"
#include "postgres/files/server_files.hpp"
#include "postgres/formats/wal_file.hpp"
#include "system/file.hpp"

namespace matriarch::postgres {
namespace {

namespace fs = std::filesystem;

constexpr std::uintmax_t kMostBytes = 1U << 30U;
constexpr std::size_t kMostRewinds = 5;

std::uintmax_t bytes_of(const std::vector<fs::path>& files) {
  std::uintmax_t bytes = 0;
  for (const fs::path& file : files) bytes += fs::file_size(file);
  return bytes;
}

std::vector<fs::path> wal_between(const fs::path& data, const model::HistoryLine& fork, model::Lsn end) {
  std::vector<fs::path> files = entries_of(data / "pg_wal");
  std::erase_if(files, [&](const fs::path& file) {
    const std::string name = file.filename();
    if (!is_wal_file(name) || name < fmt::format("{:08X}", fork.timeline.value)) return true;
    const std::uintmax_t size = fs::file_size(file);
    if (size == 0) return true;
    const model::Lsn start = start_of_wal_file(name, size);
    return start.value + size <= fork.lsn.value || start > end;
  });
  std::ranges::sort(files);
  return files;
}

// Returns the bytes that the WAL of one more rewind may take.
std::uintmax_t make_room(const fs::path& for_directory, std::uintmax_t wanted) {
  std::vector<fs::path> earlier = entries_of(for_directory.parent_path());
  std::erase_if(earlier, [](const fs::path& one) { return !one.filename().native().starts_with("wal-"); });
  std::ranges::sort(earlier, std::greater(), [](const fs::path& one) { return fs::last_write_time(one); });
  std::uintmax_t taken = 0;
  for (const fs::path& one : earlier) taken += bytes_of(entries_of(one));
  const std::uintmax_t bound = std::min(kMostBytes, (fs::space(for_directory.parent_path()).available + taken) / 4);
  while (!earlier.empty() && (earlier.size() >= kMostRewinds || taken + wanted > bound)) {
    taken -= bytes_of(entries_of(earlier.back()));
    remove_ours(earlier.back());
    earlier.pop_back();
  }
  return bound - taken;
}

}  // namespace

KeptWal keep_wal(const fs::path& data, const model::HistoryLine& fork, model::Lsn end) {
  const std::vector<fs::path> files = wal_between(data, fork, end);
  KeptWal kept{data / kKeptFiles / fmt::format("wal-{}-{:X}", fork.timeline.value, fork.lsn.value)};
  model::must(system::make_private_directory(data / kKeptFiles));
  remove_ours(kept.directory);  // left by a failed attempt
  std::uintmax_t room = make_room(kept.directory, bytes_of(files));
  for (const fs::path& file : files) {
    if (fs::file_size(file) > room) break;
    room -= fs::file_size(file);
    model::must(system::make_private_directory(kept.directory));
    fs::copy_file(file, kept.directory / file.filename());
    model::must(system::sync_path(kept.directory / file.filename()));
    ++kept.files;
  }
  kept.left_out = files.size() - kept.files;
  return kept;
}

}  // namespace matriarch::postgres
