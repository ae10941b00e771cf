#include "tools/log.hpp"

#include <fmt/chrono.h>

#include <cerrno>
#include <chrono>
#include <cstring>

namespace matriarch::tools {

Log::Log(const std::string& file) : file_(file.empty() ? nullptr : std::fopen(file.c_str(), "ae"), std::fclose) {
  if (!file.empty() && !file_) warning(fmt::format("could not open log file {}: {}", file, std::strerror(errno)));
}

void Log::write(const char* level, const std::string& message) {
  const auto now = std::chrono::system_clock::now();
  const auto milliseconds = std::chrono::duration_cast<std::chrono::milliseconds>(now.time_since_epoch()).count() % 1000;
  std::FILE* stream = file_ ? file_.get() : stderr;
  fmt::print(stream, "{:%Y-%m-%d %H:%M:%S},{:03} {}: {}\n", fmt::localtime(std::chrono::system_clock::to_time_t(now)), milliseconds, level, message);
  std::fflush(stream);
}

}  // namespace matriarch::tools
