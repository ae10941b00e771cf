#include "system/reaper.hpp"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <optional>
#include <string_view>
#include <utility>

#include "system/fd.hpp"

namespace matriarch::system {
namespace {

constexpr int kOwnerEnded = SIGHUP;

// A copy of the owner's sockets and pipes would keep them open.
void close_all_descriptors() noexcept {
  if (::syscall(SYS_close_range, 0U, ~0U, 0U) == 0) return;
  for (long fd = ::sysconf(_SC_OPEN_MAX); fd-- > 0;) ::close(static_cast<int>(fd));  // kernels before 5.9
}

// Without this, `ps` and `pgrep` would show a second agent.
void change_title() noexcept {
  constexpr std::string_view kTitle = "matriarch reaper";
  ::prctl(PR_SET_NAME, "reaper", 0, 0, 0);
  const Fd arguments(::open("/proc/self/cmdline", O_RDONLY | O_CLOEXEC));
  std::array<char, 4096> text{};
  const ssize_t size = ::read(arguments.get(), text.data(), text.size());
  // An emulator may show other arguments than those in our memory.
  if (size <= 0 || std::string_view(text.data()) != program_invocation_name) return;
  std::memset(program_invocation_name, 0, static_cast<std::size_t>(size));
  kTitle.copy(program_invocation_name, static_cast<std::size_t>(size) - 1);
}

// False when no child is left.
bool reap_children(pid_t command, std::optional<int>& its_status) noexcept {
  for (;;) {
    int status = 0;
    const pid_t ended = ::waitpid(-1, &status, WNOHANG | __WALL);
    if (ended <= 0) return ended == 0;
    if (ended == command) its_status = status;
  }
}

[[noreturn]] void end_with(int status) noexcept {
  if (WIFEXITED(status)) ::_exit(WEXITSTATUS(status));
  ::prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);  // our core is of no use, and has the owner's secrets
  sigset_t fatal;
  sigemptyset(&fatal);
  sigaddset(&fatal, WTERMSIG(status));
  ::pthread_sigmask(SIG_UNBLOCK, &fatal, nullptr);
  ::kill(::getpid(), WTERMSIG(status));
  ::_exit(128 + WTERMSIG(status));
}

}  // namespace

bool Reaper::fork_command() noexcept {
  if (::prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) != 0) return false;
  const pid_t command = ::fork();
  if (command <= 0) return command == 0;
  close_all_descriptors();
  change_title();
  watch(command);
}

void Reaper::watch(pid_t command) noexcept {
  constexpr timespec kBetweenSweeps{.tv_sec = 0, .tv_nsec = 50'000'000};
  // This signal also comes when only the thread that forked us ends, so getppid() decides.
  ::prctl(PR_SET_PDEATHSIG, kOwnerEnded, 0, 0, 0);
  sigset_t awaited;
  sigemptyset(&awaited);
  for (const int signal : {SIGCHLD, kOwnerEnded, kReaperTerminates, kReaperKills}) sigaddset(&awaited, signal);
  std::optional<int> status;
  bool terminates = false, kills = false;
  while (reap_children(command, status)) {
    if (is_strict_ && (::getppid() != owner_ || (status.value_or(0) != 0 && !terminates))) kills = true;
    if (status && !terminates && !kills) break;
    if (kills) tree_.signal_descendants(::getpid(), SIGKILL);
    const int signal = ::sigtimedwait(&awaited, nullptr, kills ? &kBetweenSweeps : nullptr);
    if (signal == kReaperKills) kills = true;
    if (signal == kReaperTerminates && !std::exchange(terminates, true)) tree_.signal_descendants(::getpid(), SIGTERM);
  }
  end_with(status.value_or(SIGKILL));
}

}  // namespace matriarch::system
