#include "runtime/log_file.hpp"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>

namespace matriarch::runtime {
namespace {

// Each time a file is opened, since a rotation makes a new one.
spdlog::file_event_handlers giving(mode_t mode) {
  spdlog::file_event_handlers handlers;
  handlers.after_open = [mode](const spdlog::filename_t& path, std::FILE* file) {
    if (::fchmod(::fileno(file), mode) != 0) throw spdlog::spdlog_ex("could not set the mode of \"" + path + "\"", errno);
  };
  return handlers;
}

}  // namespace

LogFile::LogFile(std::string path, mode_t mode, std::size_t most_bytes, int kept)
    : path_(std::move(path)), most_bytes_(most_bytes), kept_(kept), file_(giving(mode)) {
  file_.open(path_);
  size_ = file_.size();
}

void LogFile::sink_it_(const spdlog::details::log_msg& message) {
  spdlog::memory_buf_t line;
  formatter_->format(message, line);
  if (most_bytes_ > 0 && kept_ > 0 && size_ > 0 && size_ + line.size() >= most_bytes_) rotate();
  file_.write(line);
  file_.flush();  // who looks for the last words of a process that is gone finds them
  size_ += line.size();
}

// A file that cannot be renamed is written on, and tried again when it has grown by as much once more.
void LogFile::rotate() {
  file_.close();
  int last = 1;  // the first number that is free, or the last one that may be
  while (last < kept_ && ::access(name_of(last).c_str(), F_OK) == 0) ++last;
  for (int number = last; number > 0; --number) (void)std::rename(name_of(number - 1).c_str(), name_of(number).c_str());
  file_.open(path_);
  size_ = 0;
}

std::string LogFile::name_of(int number) const { return number == 0 ? path_ : fmt::format("{}.{}", path_, number); }

}  // namespace matriarch::runtime
