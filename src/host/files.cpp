#include "host/files.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "host/users.hpp"
#include "system/file.hpp"

namespace matriarch::host {

namespace fs = std::filesystem;

Result<void> write_for_system(const std::string& path, const std::string& content) {
  std::error_code shown_by_the_write;
  fs::create_directories(fs::path(path).parent_path(), shown_by_the_write);
  return system::write_atomically(path, content, 0644).transform_error(&system::SystemError::message);
}

Result<void> write_for_service(const std::string& path, const std::string& content) {
  const std::string directory = fs::path(path).parent_path();
  std::error_code error;
  if (!fs::exists(directory, error)) {
    if (const auto made = system::make_private_directory(directory); !made)
      return std::unexpected(made.error().message());
    if (auto given = give_to_service(directory); !given) return given;
  }
  if (const auto written = system::write_atomically(path, content, 0600); !written)
    return std::unexpected(written.error().message());
  return give_to_service(path);
}

Result<void> remove(const std::string& path) {
  return system::remove_tree(path).transform_error(&system::SystemError::message);
}

Result<void> move_file(const std::string& from, const std::string& to) {
  std::error_code error;
  if (!fs::exists(from, error)) return {};
  fs::rename(from, to, error);
  return error ? std::unexpected(fmt::format("{}: {}", from, error.message())) : Result<void>();
}

std::vector<fs::path> sorted_entries(const fs::path& directory) {
  std::vector<fs::path> entries;
  std::error_code error;
  for (fs::directory_iterator entry(directory, error), end; !error && entry != end; entry.increment(error))
    entries.push_back(entry->path());
  std::ranges::sort(entries);
  return entries;
}

fs::path nearest_existing(fs::path path) {
  while (path.has_relative_path() && !system::exists(path)) path = path.parent_path();
  return path;
}

}  // namespace matriarch::host
