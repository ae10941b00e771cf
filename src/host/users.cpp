#include "host/users.hpp"

#include <fmt/format.h>
#include <grp.h>
#include <pwd.h>
#include <unistd.h>

#include <array>
#include <cstring>

namespace matriarch::host {

Words as_service_user(const Words& command) {
  Words line{"setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups"};
  line.insert(line.end(), command.begin(), command.end());
  return line;
}

bool is_service_user(const std::string& user) {
  const passwd* known = ::getpwnam(kServiceUser);
  return known != nullptr && (user == kServiceUser || user == std::to_string(known->pw_uid));
}

Result<void> give_to_service(const std::string& path) {
  const passwd* user = ::getpwnam(kServiceUser);
  if (user == nullptr)
    return std::unexpected(fmt::format("user {} does not exist: install the PostgreSQL server package", kServiceUser));
  if (::geteuid() == user->pw_uid) return {};
  if (::chown(path.c_str(), user->pw_uid, user->pw_gid) != 0)
    return std::unexpected(fmt::format("{}: {}", path, std::strerror(errno)));
  return {};
}

std::string own_user_name() {
  std::array<char, 4096> room{};
  passwd entry{}, *found = nullptr;
  ::getpwuid_r(::geteuid(), &entry, room.data(), room.size(), &found);
  return found != nullptr ? found->pw_name : "";
}

bool has_system_user(const char* name) {
  return ::getgrnam(name) != nullptr;
}

Result<void> add_system_user(const char* name) {
  return output_of({"useradd", "--system", "--user-group", "--no-create-home", "--home-dir", "/", "--shell",
                    "/usr/sbin/nologin", name})
      .transform([](const std::string&) {});
}

Result<void> give_to_group(const std::string& path, const char* name) {
  const group* readers = ::getgrnam(name);
  if (readers != nullptr && ::chown(path.c_str(), 0, readers->gr_gid) == 0) return {};
  return std::unexpected(fmt::format("could not change the group of {} to {}", path, name));
}

}  // namespace matriarch::host
