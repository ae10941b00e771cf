#include "postgres/process/server_process.hpp"

#include <csignal>

#include "postgres/formats/text.hpp"
#include "postgres/formats/wal_file.hpp"
#include "postgres/process/backends.hpp"
#include "system/process.hpp"
#include "system/process_tree.hpp"

namespace matriarch::postgres {
namespace {

// Stops the processes first, until no new one appears: a process that escaped by a fork would keep writing the file of
// the next request.
void kill_all_below(pid_t shell) {
  constexpr int kMostPasses = 10;
  system::ProcessTree tree(256);
  std::size_t before = 0;
  for (int pass = 0; pass < kMostPasses; ++pass) {
    const std::size_t stopped = tree.signal_descendants(shell, SIGSTOP).signalled;
    if (stopped == before) break;
    before = stopped;
  }
  tree.signal_descendants(shell, SIGKILL);
}

}  // namespace

bool signal_process(const system::ProcessStat& process, int signal) {
  const auto pidfd = system::open_pidfd_of(process);
  return pidfd && system::send_signal(*pidfd, signal);
}

std::optional<ServerProcess> ServerProcess::find(pid_t postmaster, std::string_view in_title) {
  system::ProcessTree tree(64);  // it is among the first children
  for (const system::ProcessStat& child : tree.children(postmaster)) {
    const auto arguments = system::process_arguments(child.pid);
    if (!arguments || arguments->empty()) continue;
    const std::string title = arguments->front() + " ";
    if (is_client_backend(title) || !title.contains(in_title)) continue;
    ServerProcess found;
    found.process_ = child;
    for (const std::string_view word : split(title, ' ')) {
      if (is_wal_file(word)) found.segment_ = word.substr(8);
    }
    return found;
  }
  return std::nullopt;
}

// The signal also makes it reread the configuration, which is unchanged (StartupProcSigHupHandler).
void ServerProcess::wake() const {
  signal_process(process_, SIGHUP);
}

std::uint64_t ServerProcess::work_done() const {
  const system::Traffic traffic = system::traffic_of(process_.pid);
  return traffic.read + traffic.written;
}

bool ServerProcess::is_busy() const {
  const auto now = system::process_stat(process_.pid);
  return now && (now->state == 'R' || now->state == 'D');
}

std::optional<system::ProcessStat> ServerProcess::awaited(RecoveryCommand kind) const {
  system::ProcessTree tree(8);
  for (const system::ProcessStat& shell : tree.children(process_.pid)) {
    const auto arguments = system::process_arguments(shell.pid);
    if (arguments && !arguments->empty() && is_interruptible(kind, arguments->back())) return shell;
  }
  return std::nullopt;
}

bool ServerProcess::interrupt(RecoveryCommand kind) const {
  const auto shell = awaited(kind);
  // Only a shell that has forked is sure to have set its trap.
  if (!shell || system::ProcessTree(8).children(shell->pid).empty() || !signal_process(*shell, SIGUSR1)) return false;
  kill_all_below(shell->pid);
  return true;
}

}  // namespace matriarch::postgres
