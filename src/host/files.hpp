// Files that root writes for a node, and helpers for reading the directories of packages.
#pragma once

#include <filesystem>

#include "host/programs.hpp"

namespace matriarch::host {

// Writes a world-readable file, creating missing parent directories.
Result<void> write_for_system(const std::string& path, const std::string& content);
// Writes a file that only the service's user can read. If its directory has to be created, only that user can enter it.
Result<void> write_for_service(const std::string& path, const std::string& content);
// remove() is recursive. Neither function fails if the path does not exist.
Result<void> remove(const std::string& path);
Result<void> move_file(const std::string& from, const std::string& to);

// The entries of a directory, sorted by name. Empty if the directory cannot be read.
std::vector<std::filesystem::path> sorted_entries(const std::filesystem::path& directory);
// `path` itself, or the nearest directory above it that exists.
std::filesystem::path nearest_existing(std::filesystem::path path);

}  // namespace matriarch::host
