#include "postgres/files/archive_status.hpp"

#include <fcntl.h>
#include <fmt/format.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>

#include "postgres/files/timeline_ends.hpp"
#include "system/fd.hpp"

namespace matriarch::postgres {

model::Result<WalFiles, std::string> list_wal_files(const std::string& data_directory, model::Timeline timeline) {
  using Entries = std::filesystem::directory_iterator;
  const std::string path = data_directory + "/pg_wal";
  WalFiles wal{.segment_size = segment_size(path), .history = read_history_file(data_directory, timeline)};
  std::error_code of_files, of_marks;
  for (Entries entry(path, of_files), end; !of_files && entry != end; entry.increment(of_files)) {
    wal.names.insert(entry->path().filename());
  }
  wal.unmarked = wal.names;
  for (Entries entry(path + "/archive_status", of_marks), end; !of_marks && entry != end; entry.increment(of_marks)) {
    const std::string name = entry->path().stem();
    if (entry->path().extension() == ".ready" && wal.names.contains(name)) wal.ready.insert(name);
    wal.unmarked.erase(name);
  }
  if (of_files || of_marks)
    return tl::unexpected(fmt::format("could not list {}: {}", path, (of_files ? of_files : of_marks).message()));
  if (wal.segment_size == 0) return tl::unexpected(path + " has no WAL file");
  return wal;
}

FileResult set_archive_status(const std::string& data_directory, const std::string& file, ArchiveStatus status) {
  const std::string stem = fmt::format("{}/pg_wal/archive_status/{}", data_directory, file);
  std::string wanted = stem + ".done", other = stem + ".ready";
  if (status == ArchiveStatus::kReady) wanted.swap(other);
  const mode_t mode = file_mode_in(data_directory);
  if (::rename(other.c_str(), wanted.c_str()) == 0) return {};
  if (errno == ENOENT && system::Fd(::open(wanted.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, mode))) return {};
  return tl::unexpected(fmt::format("could not create {}: {}", wanted, std::generic_category().message(errno)));
}

}  // namespace matriarch::postgres
