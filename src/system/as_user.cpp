#include "system/as_user.hpp"

#include <grp.h>
#include <pwd.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <sstream>

#include "system/file.hpp"
#include "system/process.hpp"

namespace matriarch::system {
namespace {

constexpr std::size_t kLongestText = 1U << 20U;

// Nothing of the parent's is flushed or destroyed here.
[[noreturn]] void work_as(const passwd& user, const std::vector<gid_t>& groups,
                          const std::function<std::string()>& work, int output) {
  const uid_t uid = user.pw_uid;
  const gid_t gid = groups.empty() ? user.pw_gid : groups.front();
  const std::string name = user.pw_name;
  const int grouped = groups.empty() ? ::initgroups(name.c_str(), gid) : ::setgroups(groups.size(), groups.data());
  if (grouped != 0 || ::setgid(gid) != 0 || ::setuid(uid) != 0) ::_exit(1);
  try {
    const std::string text = work();
    ::_exit(::write(output, text.data(), text.size()) == std::ssize(text) ? 0 : 1);
  } catch (const std::exception&) {
    ::_exit(1);
  }
}

}  // namespace

std::expected<std::string, std::string> as_user(const std::string& user, std::chrono::milliseconds limit,
                                                const std::function<std::string()>& work,
                                                const std::vector<gid_t>& groups) {
  const bool is_number = !user.empty() && user.find_first_not_of("0123456789") == std::string::npos;
  const passwd* found = is_number ? ::getpwuid(static_cast<uid_t>(std::atoll(user.c_str()))) : ::getpwnam(user.c_str());
  if (found == nullptr) return std::unexpected("there is no user " + user);
  const Fd output(::memfd_create("as_user", MFD_CLOEXEC));
  const pid_t child = output ? ::fork() : -1;
  if (child < 0) return std::unexpected(std::string("could not fork a process"));
  if (child == 0) work_as(*found, groups, work, output.get());
  const auto ended = open_pidfd(child).and_then([&](const Fd& pidfd) { return wait_for_end(pidfd, limit); });
  if (!ended || !*ended) ::kill(child, SIGKILL);
  int status = 0;
  if (::waitpid(child, &status, 0) != child || status != 0)
    return std::unexpected("the check as user " + user + " failed or timed out");
  return read_file("/proc/self/fd/" + std::to_string(output.get()), kLongestText)
      .transform_error(&SystemError::message);
}

std::vector<gid_t> groups_of_process(pid_t pid) {
  std::vector<gid_t> groups;
  std::istringstream lines(read_file("/proc/" + std::to_string(pid) + "/status", kLongestText).value_or(""));
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string key;
    gid_t group = 0;
    words >> key;
    if (key == "Gid:" && words >> group) groups.push_back(group);
    while (key == "Groups:" && words >> group) groups.push_back(group);
  }
  return groups;
}

}  // namespace matriarch::system
