#include "system/log_copy.hpp"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <string_view>
#include <thread>

#include "system/fd.hpp"
#include "system/file.hpp"
#include "system/log_lines.hpp"

namespace matriarch::system {
namespace {

// A ring: byte number n of the log lies at n % kKept. It is memory-mapped, so that keeping bytes needs no write that
// could block.
struct Ring {
  static constexpr std::size_t kKept = 65'536;
  std::atomic<std::uint64_t> written;
  std::array<char, kKept> text;

  void keep(std::string_view bytes) {
    const std::uint64_t begin = written.load(std::memory_order_relaxed);
    for (std::size_t i = 0; i < bytes.size(); ++i) text[(begin + i) % kKept] = bytes[i];
    written.store(begin + bytes.size(), std::memory_order_release);
  }
};

// Creates a new file each time, so that the copier of an earlier server keeps its own. Returns null after printing why
// it failed.
template <typename T>
T* map_new_file(const std::string& file) {
  (void)::unlink(file.c_str());  // fails when there is none
  const Fd fd(::open(file.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (fd) errno = ::posix_fallocate(fd.get(), 0, sizeof(T));  // or a full disk would be SIGBUS
  void* const place =
      errno == 0 ? ::mmap(nullptr, sizeof(T), PROT_READ | PROT_WRITE, MAP_SHARED, fd.get(), 0) : MAP_FAILED;
  if (place != MAP_FAILED) return static_cast<T*>(place);
  std::fprintf(stderr, "could not create %s: %s\n", file.c_str(), std::strerror(errno));
  return nullptr;
}

std::string tally_beside(const std::string& file) {
  return file + ".tally";
}

void write_all(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t done = ::write(STDERR_FILENO, bytes.data(), bytes.size());
    if (done < 0 && errno == EINTR) continue;
    if (done <= 0) return;  // nobody reads it any more
    bytes.remove_prefix(static_cast<std::size_t>(done));
  }
}

template <typename Take>
void copy_input(const std::string& file, Take take) {
  // The copier ends only when the program that it copies for has ended, so that the program's last lines are kept.
  for (const int number : {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGPIPE, SIGXFSZ}) (void)std::signal(number, SIG_IGN);
  // Long messages of several processes get mixed when the pipe is full. The system may refuse a larger one.
  (void)::fcntl(STDIN_FILENO, F_SETPIPE_SZ, 1 << 20);
  Ring* const ring = map_new_file<Ring>(file);
  std::array<char, 16'384> buffer;
  while (true) {
    const ssize_t size = ::read(STDIN_FILENO, buffer.data(), buffer.size());
    if (size < 0 && errno == EINTR) continue;
    if (size <= 0) return;
    const std::string_view bytes(buffer.data(), static_cast<std::size_t>(size));
    if (ring != nullptr) ring->keep(bytes);
    take(bytes);
  }
}

}  // namespace

int copy_log(const std::string& file) {
  (void)::unlink(tally_beside(file).c_str());  // fails when there is none
  copy_input(file, write_all);
  return 0;
}

void copy_log_to_files(const std::string& file, const LogPlace& place) {
  const LogTally earlier = read_log_tally(file).value_or(LogTally());
  LogTally unseen;
  auto* const mapped = map_new_file<LogTally>(tally_beside(file));
  LogSpool spool(place, mapped != nullptr ? *mapped : unseen, earlier);
  std::thread([&spool] { spool.write_for_ever(); }).detach();
  LogStamper stamper;
  const auto now = [] { return log_stamp(std::chrono::system_clock::now()); };
  copy_input(file, [&](std::string_view bytes) { spool.add(stamper.take(bytes, now())); });
  spool.add(stamper.finish(now()));
  spool.drain(std::chrono::seconds(5));
  ::_exit(0);
}

std::optional<LogTally> read_log_tally(const std::string& file) {
  const auto content = read_file(tally_beside(file), sizeof(LogTally));
  if (!content || content->size() != sizeof(LogTally)) return std::nullopt;
  LogTally tally;
  content->copy(reinterpret_cast<char*>(&tally), sizeof tally);
  tally.directory.back() = '\0';
  return tally;
}

SystemResult<std::string> read_end_of_log(const std::string& file) {
  auto content = read_file(file, sizeof(Ring));
  if (!content) return std::unexpected(content.error());
  if (content->size() != sizeof(Ring)) return std::string();
  std::uint64_t written = 0;
  std::memcpy(&written, content->data(), sizeof written);
  std::string text = content->substr(offsetof(Ring, text), Ring::kKept);
  if (written < Ring::kKept) {
    text.resize(written);
    return text;
  }
  std::rotate(text.begin(), text.begin() + static_cast<std::ptrdiff_t>(written % Ring::kKept), text.end());
  return text.substr(text.find('\n') + 1);
}

}  // namespace matriarch::system
