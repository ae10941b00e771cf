#include "setup/machine.hpp"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <pwd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <memory>
#include <sstream>

#include "setup/slips.hpp"
#include "system/command.hpp"
#include "system/fd.hpp"
#include "system/file.hpp"
#include "system/mounts.hpp"

namespace matriarch::setup {
namespace {

namespace fs = std::filesystem;

constexpr const char* kServiceUser = "postgres";
constexpr std::chrono::minutes kPatienceWithPrograms{20};  // a service that stops writes a checkpoint first

int number_of(const std::string& text) {
  int number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

// The interface of the default route, from the kernel's table for IPv4: a destination of zeros.
std::string way_out() {
  std::ifstream routes("/proc/net/route");
  for (std::string line; std::getline(routes, line);) {
    std::istringstream fields(line);
    std::string interface, destination;
    if (fields >> interface >> destination && destination == "00000000") return interface;
  }
  return {};
}

std::string text_of(const sockaddr& address) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  const void* bytes = address.sa_family == AF_INET
                          ? static_cast<const void*>(&reinterpret_cast<const sockaddr_in&>(address).sin_addr)
                          : &reinterpret_cast<const sockaddr_in6&>(address).sin6_addr;
  return ::inet_ntop(address.sa_family, bytes, text.data(), text.size()) == nullptr ? "" : text.data();
}

bool is_for_other_hosts(const ifaddrs& entry) {
  if (entry.ifa_addr == nullptr || (entry.ifa_flags & IFF_UP) == 0 || (entry.ifa_flags & IFF_LOOPBACK) != 0)
    return false;
  if (entry.ifa_addr->sa_family == AF_INET) return true;
  return entry.ifa_addr->sa_family == AF_INET6 &&
         !IN6_IS_ADDR_LINKLOCAL(&reinterpret_cast<const sockaddr_in6*>(entry.ifa_addr)->sin6_addr);
}

Result<std::string> run_to_end(system::Command command) {
  const std::string line = fmt::format("{}", fmt::join(command.argv, " "));
  auto result = system::run(std::move(command), kPatienceWithPrograms);
  if (!result) return tl::unexpected(fmt::format("{}: {}", line, result.error().message()));
  if (!result->success()) return tl::unexpected(fmt::format("{} {}", line, result->describe()));
  return std::move(result->output);
}

std::string name_in_kernel() {
  std::array<char, 256> name{};
  return ::gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "";
}

}  // namespace

Result<void> give_to_service(const std::string& path) {
  const passwd* user = ::getpwnam(kServiceUser);
  if (user == nullptr)
    return tl::unexpected(fmt::format("there is no user {}: install PostgreSQL's server package", kServiceUser));
  if (::geteuid() == user->pw_uid) return {};
  if (::chown(path.c_str(), user->pw_uid, user->pw_gid) != 0)
    return tl::unexpected(fmt::format("{}: {}", path, std::strerror(errno)));
  return {};
}

// "postgres (PostgreSQL) 15.6"
Result<int> major_version_in(const std::string& bin_dir) {
  return output_of({bin_dir + "/postgres", "--version"}).map([](const std::string& said) {
    return number_of(said.substr(std::min(said.find_first_of("0123456789"), said.size())));
  });
}

std::vector<std::string> own_addresses() {
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) return {};
  const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> all(first, ::freeifaddrs);
  const std::string preferred = way_out();
  std::vector<std::pair<int, std::string>> found;
  for (const ifaddrs* entry = first; entry != nullptr; entry = entry->ifa_next) {
    if (!is_for_other_hosts(*entry)) continue;
    const int rank = (entry->ifa_name == preferred ? 0 : 2) + (entry->ifa_addr->sa_family == AF_INET ? 0 : 1);
    found.emplace_back(rank, text_of(*entry->ifa_addr));
  }
  std::stable_sort(found.begin(), found.end(), [](const auto& a, const auto& b) { return a.first < b.first; });
  std::vector<std::string> addresses;
  addresses.reserve(found.size());
  for (auto& [rank, address] : found) addresses.push_back(std::move(address));
  return addresses;
}

std::string host_name() {
  const std::string name = name_in_kernel();
  return name.substr(0, name.find('.'));
}

std::vector<std::string> own_names() {
  std::vector<std::string> names{host_name(), name_in_kernel()};
  // getaddrinfo() tells no aliases, and /etc/hosts often has the full name as one.
  const hostent* entry = ::gethostbyname2(names.back().c_str(), AF_INET);
  if (entry == nullptr) entry = ::gethostbyname2(names.back().c_str(), AF_INET6);
  if (entry != nullptr) {
    names.emplace_back(entry->h_name);
    for (char** alias = entry->h_aliases; *alias != nullptr; ++alias) names.emplace_back(*alias);
  }
  std::erase_if(names, [own = host_name()](const std::string& name) {
    return !is_host(name) || ::strcasecmp(name.substr(0, name.find('.')).c_str(), own.c_str()) != 0;
  });
  return names;
}

bool resolves(const std::string& host) {
  addrinfo* found = nullptr;
  const addrinfo any{};
  if (::getaddrinfo(host.c_str(), nullptr, &any, &found) != 0) return false;
  ::freeaddrinfo(found);
  return true;
}

// Debian's /etc/hosts gives the host's own name a loopback address.
bool is_this_host(const std::string& host) {
  if (std::ranges::any_of(own_names(),
                          [&](const std::string& name) { return ::strcasecmp(name.c_str(), host.c_str()) == 0; }))
    return true;
  addrinfo* first = nullptr;
  const addrinfo any{};
  if (::getaddrinfo(host.c_str(), nullptr, &any, &first) != 0) return false;
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> all(first, ::freeaddrinfo);
  const std::vector<std::string> own = own_addresses();
  for (const addrinfo* entry = first; entry != nullptr; entry = entry->ai_next) {
    if (std::ranges::count(own, text_of(*entry->ai_addr)) > 0) return true;
  }
  return false;
}

bool is_taken(std::uint16_t port) {
  const system::Fd socket(::socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const system::Fd old_socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const int yes = 1;
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  sockaddr_in6 address6{};
  address6.sin6_family = AF_INET6;
  address6.sin6_port = htons(port);
  const auto is_refused = [&](const system::Fd& fd, const auto& wanted) {
    if (!fd) return false;
    ::setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    return ::bind(fd.get(), reinterpret_cast<const sockaddr*>(&wanted), sizeof wanted) != 0 && errno == EADDRINUSE;
  };
  if (socket) ::setsockopt(socket.get(), IPPROTO_IPV6, IPV6_V6ONLY, &yes, sizeof yes);
  return is_refused(old_socket, address) || is_refused(socket, address6);
}

Result<void> run(std::vector<std::string> words) {
  return run_to_end({.argv = std::move(words), .captures_output = false}).map([](const std::string&) {});
}

Result<std::string> output_of(std::vector<std::string> words) {
  return run_to_end({.argv = std::move(words),
                     .environment = {"PATH=/usr/sbin:/usr/bin:/sbin:/bin"},
                     .inherits_environment = false,
                     .working_directory = "/",
                     .shows_errors = true,
                     .shares_terminal = true});
}

Result<void> check_data_directory(const std::string& path) {
  if (const auto disk = system::missing_mount(path))
    return tl::unexpected(*disk + " stands in /etc/fstab and is not mounted");
  std::error_code error;
  fs::path above = fs::path(path).parent_path();
  while (above.has_relative_path() && !fs::exists(above, error)) above = above.parent_path();
  if (!fs::is_directory(above, error)) return tl::unexpected(above.string() + " is no directory");
  // Only root can ask in another user's name.
  if (::geteuid() == 0 &&
      !output_of({"setpriv", "--reuid", kServiceUser, "--regid", kServiceUser, "--init-groups", "test", "-x", above}))
    return tl::unexpected(fmt::format("the user {} may not enter {}", kServiceUser, above.string()));
  return {};
}

Result<void> prepare_data_directory(const std::string& path) {
  std::error_code error;
  if (fs::exists(path, error)) return fs::is_empty(path, error) ? give_to_service(path) : Result<void>();
  // The agent makes and removes the directory itself, so what lies above it must be its own too where it is new.
  const std::string above = fs::path(path).parent_path();
  if (!fs::exists(above, error)) {
    if (auto prepared = prepare_data_directory(above); !prepared) return prepared;
  }
  fs::create_directory(path, error);
  if (error) return tl::unexpected(fmt::format("{}: {}", path, error.message()));
  return give_to_service(path);
}

Result<void> write_for_system(const std::string& path, const std::string& content) {
  std::error_code error;
  fs::create_directories(fs::path(path).parent_path(), error);
  if (const auto written = system::write_atomically(path, content, 0644); !written)
    return tl::unexpected(written.error().message());
  return {};
}

Result<void> write_for_service(const std::string& path, const std::string& content) {
  const std::string directory = fs::path(path).parent_path();
  std::error_code error;
  if (!fs::exists(directory, error)) {
    if (const auto made = system::make_private_directory(directory); !made)
      return tl::unexpected(made.error().message());
    if (auto given = give_to_service(directory); !given) return given;
  }
  if (const auto written = system::write_atomically(path, content, 0600); !written)
    return tl::unexpected(written.error().message());
  return give_to_service(path);
}

}  // namespace matriarch::setup
