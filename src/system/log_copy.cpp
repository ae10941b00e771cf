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

#include "system/fd.hpp"
#include "system/file.hpp"

namespace matriarch::system {
namespace {

// A ring: byte number n of the log lies at n % kKept. Mapped, so that keeping it is no write that could wait.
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

// A new file each time: whoever copies for an earlier server goes on with its own.
Ring* make_ring(const std::string& file) {
  (void)::unlink(file.c_str());  // fails when there is none
  const Fd fd(::open(file.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!fd || ::posix_fallocate(fd.get(), 0, sizeof(Ring)) != 0) return nullptr;  // or a full disk would be SIGBUS
  void* const place = ::mmap(nullptr, sizeof(Ring), PROT_READ | PROT_WRITE, MAP_SHARED, fd.get(), 0);
  return place == MAP_FAILED ? nullptr : static_cast<Ring*>(place);
}

void write_all(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t done = ::write(STDERR_FILENO, bytes.data(), bytes.size());
    if (done < 0 && errno == EINTR) continue;
    if (done <= 0) return;  // nobody reads it any more
    bytes.remove_prefix(static_cast<std::size_t>(done));
  }
}

}  // namespace

int copy_log(const std::string& file) {
  // What it copies for decides when it ends, and that one's last words count.
  for (const int number : {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGPIPE}) (void)std::signal(number, SIG_IGN);
  Ring* const ring = make_ring(file);
  if (ring == nullptr)
    std::fprintf(stderr, "cannot keep the end of the log in %s: %s\n", file.c_str(), std::strerror(errno));
  std::array<char, 16'384> buffer;
  while (true) {
    const ssize_t size = ::read(STDIN_FILENO, buffer.data(), buffer.size());
    if (size < 0 && errno == EINTR) continue;
    if (size <= 0) return 0;
    const std::string_view bytes(buffer.data(), static_cast<std::size_t>(size));
    if (ring != nullptr) ring->keep(bytes);
    write_all(bytes);
  }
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
