#include "node_files/own_files.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstring>
#include <filesystem>
#include <sstream>

#include "settings/values.hpp"
#include "system/fd.hpp"
#include "system/file.hpp"

namespace matriarch::node_files {
namespace {

bool says_it_is_generated(const std::string& text) {
  std::istringstream lines(settings::lower_case(text));
  for (std::string line; std::getline(lines, line);) {
    if (!line.starts_with('#')) continue;
    for (const char* mark : {"ansible managed", "managed by", "do not edit"}) {
      if (line.contains(mark)) return true;
    }
  }
  return false;
}

// Root owns /etc/matriarch, so no file can be renamed into it. The length changes only through empty lines at the end,
// so a full disk or a crash between the steps leaves either the old or the new configuration.
Result<void> overwrite_in_place(const std::string& path, std::size_t length, std::string content) {
  const system::Fd file(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
  const auto put = [&](const std::string& bytes, std::size_t at) {
    errno = ENOSPC;  // what a short write means
    return ::pwrite(file.get(), bytes.data(), bytes.size(), static_cast<off_t>(at)) == std::ssize(bytes) &&
           ::fsync(file.get()) == 0;
  };
  const auto wanted = static_cast<off_t>(content.size());
  content.resize(std::max(length, content.size()), '\n');
  if (file && put(std::string(content.size() - length, '\n'), length) && put(content, 0) &&
      ::ftruncate(file.get(), wanted) == 0)
    return {};
  return std::unexpected(fmt::format("could not write {}: {}", path, std::strerror(errno)));
}

Result<void> rewrite_one(const std::string& path, const std::string& content) {
  std::error_code error;
  const auto real = std::filesystem::canonical(path, error);
  struct stat file{};
  if (error || ::stat(real.c_str(), &file) != 0) return std::unexpected(path + " no longer exists");
  const bool can_be_replaced = file.st_gid == ::getegid() && file.st_nlink == 1;
  if (can_be_replaced && system::write_atomically(real, content, file.st_mode & 0777)) return {};
  return overwrite_in_place(real, static_cast<std::size_t>(file.st_size), content);
}

}  // namespace

std::string home_of(const settings::LocalSource& source, const settings::Loaded& loaded, const std::string& key) {
  const auto origin = loaded.origins.find(key);
  if (origin != loaded.origins.end() && loaded.variables.contains(key)) return origin->second;
  if (!loaded.from_files) return "environment variable PATRONI_CONFIGURATION";
  std::error_code error;
  const auto path = std::filesystem::absolute(source.path, error);
  if (origin == loaded.origins.end() || !std::filesystem::is_directory(path, error)) return path;
  return path / origin->second.substr(0, origin->second.rfind(':'));
}

Result<std::string> read_own_file(const std::string& path) {
  auto text = system::read_file(path, 1 << 20);
  if (!text) return std::unexpected(text.error().message());
  struct stat file{};
  if (::stat(path.c_str(), &file) != 0 || file.st_uid != ::geteuid())
    return std::unexpected(path + " is not owned by the service's user");
  if ((file.st_mode & S_IWUSR) == 0 || ::access(path.c_str(), W_OK) != 0)
    return std::unexpected(path + " is read-only");
  return std::move(*text);
}

Result<std::string> read_own_configuration(const settings::LocalSource& source, const std::string& path) {
  if (!path.starts_with('/')) return std::unexpected("it is set by the " + path);
  if (path.starts_with("/run/") || source.environment.contains("KUBERNETES_SERVICE_HOST"))
    return std::unexpected(path + " would not survive a restart of its host or pod");
  auto text = read_own_file(path);
  if (text && says_it_is_generated(*text)) return std::unexpected(path + " is marked as managed by another program");
  return text;
}

Result<FileTexts> rewrite(const FileTexts& files) {
  FileTexts before;
  for (const auto& [path, content] : files) {
    auto old = read_own_file(path);
    if (!old) return std::unexpected(old.error());
    if (const auto written = rewrite_one(path, content); !written) return std::unexpected(written.error());
    before[path] = std::move(*old);
  }
  return before;
}

}  // namespace matriarch::node_files
