#include "system/log_files.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <charconv>
#include <memory>
#include <tuple>

#include "system/file.hpp"

namespace matriarch::system {
namespace {

// The user's log_filename may be postgresql-%Y%m%d.log, whose files must not be taken for ours and removed.
constexpr std::string_view kBeforeNumber = "postgresql-part-";
constexpr std::uint64_t kFilesOfALog = 16;

std::string name_of_log_file(std::uint64_t number) {
  std::string digits = std::to_string(number);
  if (digits.size() < 8) digits.insert(0, 8 - digits.size(), '0');
  return std::string(kBeforeNumber) + digits + ".log";
}

// 0: it is not one of ours.
std::uint64_t number_of_log_file(std::string_view name) {
  std::uint64_t number = 0;
  if (name.starts_with(kBeforeNumber)) std::from_chars(name.begin() + kBeforeNumber.size(), name.end(), number);
  return name == name_of_log_file(number) ? number : 0;
}

// A power cut may have left half a line.
bool ends_with_a_whole_line(const std::string& path, std::uint64_t size) {
  const Fd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW));
  char last = 0;
  return size == 0 || (::pread(file.get(), &last, 1, static_cast<off_t>(size - 1)) == 1 && last == '\n');
}

}  // namespace

std::string path_of_log_file(const std::string& directory, std::uint64_t number) {
  return directory + "/" + name_of_log_file(number);
}

SystemResult<std::vector<LogFile>> list_log_files(const std::string& directory) {
  const auto close = [](DIR* open) { ::closedir(open); };
  const std::unique_ptr<DIR, decltype(close)> entries(::opendir(directory.c_str()), close);
  if (!entries) return failed("open", directory);
  std::vector<LogFile> files;
  while (const dirent* entry = ::readdir(entries.get())) {
    const std::uint64_t number = number_of_log_file(entry->d_name);
    struct stat file{};
    if (number > 0 && ::fstatat(::dirfd(entries.get()), entry->d_name, &file, AT_SYMLINK_NOFOLLOW) == 0 &&
        S_ISREG(file.st_mode))
      files.push_back({.number = number, .size = static_cast<std::uint64_t>(file.st_size)});
  }
  std::ranges::sort(files, {}, &LogFile::number);
  return files;
}

SystemResult<void> LogFileWriter::append(std::string_view& lines) {
  struct stat file{}, named{};
  const bool has_its_name =
      file_ && ::fstat(file_.get(), &file) == 0 && ::stat(path_.c_str(), &named) == 0 && file.st_ino == named.st_ino;
  const bool has_room = has_its_name && static_cast<std::uint64_t>(file.st_size) + lines.size() <= most_of_a_file();
  if (auto opened = has_room ? SystemResult<void>() : open_with_room_for(lines.size()); !opened) return opened;
  for (std::size_t written = 0; written < lines.size();) {
    const ssize_t done = ::write(file_.get(), lines.data() + written, lines.size() - written);
    if (done > 0) {
      written += static_cast<std::size_t>(done);
      continue;
    }
    const auto failure = failed("write to a log file in", place_.directory);
    const std::size_t whole = lines.substr(0, written).rfind('\n') + 1;
    lines.remove_prefix(whole);
    // If half a line cannot be truncated away, the next line goes into a new file.
    if (written > whole)
      std::ignore = ::ftruncate(file_.get(), ::lseek(file_.get(), 0, SEEK_CUR) - static_cast<off_t>(written - whole));
    file_.reset();
    return failure;
  }
  lines = {};
  return {};
}

std::uint64_t LogFileWriter::most_of_a_file() const {
  return std::max(place_.most_bytes, kLeastLogSize) / kFilesOfALog;
}

SystemResult<void> LogFileWriter::open_with_room_for(std::size_t bytes) {
  file_.reset();
  if (auto made = make_private_directory(place_.directory); !made) return made;
  auto files = list_log_files(place_.directory);
  if (!files) return std::unexpected(files.error());
  const LogFile newest = files->empty() ? LogFile() : files->back();
  const bool goes_on = newest.number > 0 && newest.size + bytes <= most_of_a_file() &&
                       ends_with_a_whole_line(path_of_log_file(place_.directory, newest.number), newest.size);
  if (goes_on) files->pop_back();
  if (auto removed = remove_oldest(*files); !removed) return removed;

  const std::string path = path_of_log_file(place_.directory, goes_on ? newest.number : newest.number + 1);
  struct stat directory{};
  if (::stat(place_.directory.c_str(), &directory) != 0) return failed("stat the directory", place_.directory);
  Fd file(::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600));
  if (!file || ::fchmod(file.get(), 0600 | (directory.st_mode & S_IRGRP)) != 0) return failed("open", path);
  file_ = std::move(file);
  path_ = path;
  return {};
}

// Removes files until one more full file fits.
SystemResult<void> LogFileWriter::remove_oldest(const std::vector<LogFile>& full) const {
  std::uint64_t used = 0;
  for (const LogFile& file : full) used += file.size;
  for (const LogFile& file : full) {
    if (used <= (kFilesOfALog - 1) * most_of_a_file()) break;
    const std::string path = path_of_log_file(place_.directory, file.number);
    if (::unlink(path.c_str()) != 0 && errno != ENOENT) return failed("remove", path);
    used -= file.size;
  }
  return {};
}

}  // namespace matriarch::system
