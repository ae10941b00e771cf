// matriarch-guardian --job FD [--inherit PAGE LISTENER CONNECTION...]
// matriarch-guardian --understands N
// matriarch-guardian --copy-log FILE [DIRECTORY BYTES]
//
// Started by `matriarch FILE`, which passes the job in a memfd; nobody types this.
#include <fcntl.h>

#include <cstdio>
#include <iterator>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

#include "guardian/guardian.hpp"
#include "guardian/records.hpp"
#include "system/file.hpp"
#include "system/log_copy.hpp"
#include "system/removed.hpp"

namespace {

namespace guardian = matriarch::guardian;
namespace os = matriarch::system;

constexpr int kUsage = 64;  // sysexits.h
constexpr int kCannot = 70;

constexpr std::string_view kHelp =
    "matriarch-guardian supervises the agent, the store and PostgreSQL of one node, and stops PostgreSQL before the lease\n"
    "expires. It is started by `matriarch FILE`, and its options are for internal use.\n\n"
    "  --job FD                        read the description of the node from this file descriptor\n"
    "  --inherit PAGE LISTENER FD...   descriptors inherited from the previous guardian; FD+ receives notifications\n"
    "  --understands N                 exit with 0 if this program can replace a running guardian of generation N\n"
    "  --copy-log FILE                 copy PostgreSQL's log from stdin to stderr, and keep its last lines in FILE\n"
    "  --copy-log FILE DIRECTORY BYTES the same, but copy to files in DIRECTORY of at most BYTES in total\n\n"
    "Examples:\n"
    "  matriarch /etc/matriarch/orders.yml    start a node, and with it the guardian\n";

int fail(int code, const std::string& why) {
  std::fprintf(stderr, "guardian: %s\n", why.c_str());
  return code;
}

std::expected<int, std::string> parse_fd(std::string_view text) {
  const auto number = guardian::parse_number({.key = "a descriptor", .value = text}, 0, 1 << 20);
  if (!number) return std::unexpected(number.error());
  return static_cast<int>(*number);
}

std::expected<guardian::Job, std::string> read_job(int fd) {
  const os::Fd owner(fd);
  const auto text = os::read_file("/proc/self/fd/" + std::to_string(fd), guardian::kMaxRecordsSize);
  if (!text) return std::unexpected("cannot read the job description: " + text.error().message());
  auto job = guardian::parse_job(*text);
  if (!job) return std::unexpected("invalid job description: " + job.error());
  return job;
}

std::expected<guardian::ControlServer::Handed, std::string> parse_handed(std::string_view argument) {
  const bool wants_news = argument.ends_with('+');
  if (wants_news) argument.remove_suffix(1);
  const auto fd = parse_fd(argument);
  if (!fd) return std::unexpected(fd.error());
  if (::fcntl(*fd, F_SETFD, FD_CLOEXEC) != 0) return guardian::complaint("descriptor " + std::string(argument) + " is not open");
  return guardian::ControlServer::Handed{.fd = os::Fd(*fd), .wants_news = wants_news};
}

std::expected<guardian::Inheritance, std::string> parse_inheritance(const std::vector<std::string_view>& arguments) {
  std::vector<guardian::ControlServer::Handed> handed;
  for (const std::string_view argument : arguments) {
    auto one = parse_handed(argument);
    if (!one) return std::unexpected(one.error());
    handed.push_back(std::move(*one));
  }
  if (handed.size() < 2) return guardian::complaint("--inherit needs a page and a listener");
  guardian::Inheritance inherited{.page = std::move(handed[0].fd), .listener = std::move(handed[1].fd)};
  inherited.connections.assign(std::move_iterator(handed.begin() + 2), std::move_iterator(handed.end()));
  return inherited;
}

int supervise(std::string_view job_fd, std::optional<guardian::Inheritance> inherited) {
  const auto fd = parse_fd(job_fd);
  if (!fd) return fail(kUsage, fd.error());
  auto job = read_job(*fd);
  if (!job) return fail(kUsage, job.error());
  auto started = guardian::Guardian::start(std::move(*job), std::move(inherited));
  if (!started) return fail(kCannot, started.error());
  return os::exit_code_of_service((*started)->run());
}

int copy_log_to_files(std::string_view file, std::string_view directory, std::string_view size) {
  const auto bytes = guardian::parse_number({.key = "the size", .value = size}, 1, std::numeric_limits<std::int64_t>::max());
  if (!bytes) return fail(kUsage, bytes.error());
  os::copy_log_to_files(std::string(file), {.directory = std::string(directory), .most_bytes = static_cast<std::uint64_t>(*bytes)});
}

}  // namespace

int main(int argc, char** argv) {
  const std::vector<std::string_view> arguments(argv + 1, argv + argc);
  if (arguments.size() == 2 && arguments[0] == "--understands") {
    return arguments[1] == std::to_string(guardian::kUnderstands) ? 0 : 1;
  }
  if (arguments.size() == 2 && arguments[0] == "--copy-log") return os::copy_log(std::string(arguments[1]));
  if (arguments.size() == 4 && arguments[0] == "--copy-log") return copy_log_to_files(arguments[1], arguments[2], arguments[3]);
  if (arguments.size() == 2 && arguments[0] == "--job") return supervise(arguments[1], std::nullopt);
  if (arguments.size() > 3 && arguments[0] == "--job" && arguments[2] == "--inherit") {
    auto inherited = parse_inheritance({arguments.begin() + 3, arguments.end()});
    if (!inherited) return fail(kUsage, inherited.error());
    return supervise(arguments[1], std::move(*inherited));
  }
  const bool asked = arguments == std::vector<std::string_view>{"--help"};
  std::fwrite(kHelp.data(), 1, kHelp.size(), asked ? stdout : stderr);
  return asked ? 0 : kUsage;
}
