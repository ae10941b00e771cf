#include "postgres/files/skip_file.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

#include "postgres/formats/interruptible.hpp"
#include "system/file.hpp"

namespace matriarch::postgres {
namespace {

std::string skip_file_in(const std::string& data_directory) {
  return fmt::format("{}/{}", data_directory, kSkipArchiveFile);
}

// The data directory itself may be gone.
FileResult skip_file_result(bool is_done, std::string_view verb) {
  if (is_done || errno == ENOENT) return {};
  const std::error_code error(errno, std::generic_category());
  return tl::unexpected(fmt::format("could not {} {}: {}", verb, kSkipArchiveFile, error.message()));
}

}  // namespace

FileResult make_skip_file(const std::string& data_directory) {
  const system::Fd file(::open(skip_file_in(data_directory).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  return skip_file_result(static_cast<bool>(file), "create");
}

FileResult remove_skip_file(const std::string& data_directory) {
  if (has_lasting_skip_file(data_directory)) return {};
  const std::string path = skip_file_in(data_directory);
  return skip_file_result(::unlink(path.c_str()) == 0, "remove");
}

bool has_lasting_skip_file(const std::string& data_directory) {
  struct stat file {};
  return ::stat(skip_file_in(data_directory).c_str(), &file) == 0 && file.st_size > 0;
}

FileResult write_skip_file(const std::string& data_directory, std::string_view reason) {
  const auto written = system::write_atomically(skip_file_in(data_directory), reason);
  if (!written) return tl::unexpected("could not " + written.error().message());
  return {};
}

}  // namespace matriarch::postgres
