#include "host/packages.hpp"

#include <fmt/format.h>
#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>

#include "host/files.hpp"
#include "model/json_fields.hpp"
#include "system/file.hpp"

namespace matriarch::host {
namespace {

constexpr std::string_view kDebianHome = "/var/lib/postgresql", kRpmHome = "/var/lib/pgsql";

bool has_server(const std::filesystem::path& bin_dir) {
  return ::access((bin_dir / "postgres").c_str(), X_OK) == 0;
}

}  // namespace

// "postgres (PostgreSQL) 15.6"
Result<int> major_version_in(const std::string& bin_dir) {
  return output_of({bin_dir + "/postgres", "--version"}).transform([](const std::string& said) {
    return std::atoi(said.c_str() + std::min(said.find_first_of("0123456789"), said.size()));
  });
}

std::vector<Installed> installed_postgresql() {
  std::vector<Installed> found;
  for (const std::string_view prefix : {"/usr/lib/postgresql/", "/usr/pgsql-"}) {
    for (const auto& version : sorted_entries(std::filesystem::path(prefix).parent_path())) {
      if (version.string().starts_with(prefix) && has_server(version / "bin"))
        found.push_back({.major = std::atoi(version.c_str() + prefix.size()), .bin_dir = version / "bin"});
    }
  }
  if (const auto major = major_version_in("/usr/bin")) found.push_back({.major = *major, .bin_dir = "/usr/bin"});
  std::ranges::stable_sort(found, std::greater(), &Installed::major);
  return found;
}

std::optional<std::string> programs_of(int major) {
  for (const auto& one : installed_postgresql()) {
    if (one.major == major) return one.bin_dir;
  }
  return std::nullopt;
}

bool has_rpm_layout() {
  const passwd* user = ::getpwnam("postgres");
  return user != nullptr && std::string_view(user->pw_dir).starts_with(kRpmHome);
}

std::string postgresql_home() {
  return std::string(has_rpm_layout() ? kRpmHome : kDebianHome);
}

std::string how_to_install(int major) {
  const std::string version = major == 0 ? "" : std::to_string(major);
  if (has_rpm_layout()) return fmt::format("dnf install postgresql{}-server", version);
  return fmt::format("apt install postgresql{}{}", major == 0 ? "" : "-", version);
}

void move_to_own_home(boost::json::object& postgresql, std::string_view key) {
  const std::string path = model::text_at(postgresql, key), other(has_rpm_layout() ? kDebianHome : kRpmHome);
  if (path.starts_with(other + "/") && ::access(other.c_str(), F_OK) != 0)
    postgresql[key] = postgresql_home() + path.substr(other.size());
}

void use_own_programs(boost::json::object& postgresql, int major) {
  const std::string named = model::text_at(postgresql, "bin_dir");
  if (named.empty() || major_version_in(named) == major) return;
  if (const auto own = programs_of(major)) postgresql["bin_dir"] = *own;
}

std::string installed_program(const std::string& name) {
  for (const char* directory : {"/usr/local/sbin/", "/usr/local/bin/", "/usr/sbin/", "/usr/bin/"}) {
    if (system::exists(directory + name)) return directory + name;
  }
  return {};
}

bool has_apt() {
  return system::exists("/usr/bin/apt-get");
}

Result<void> install(const Words& packages) {
  Words command{"dnf", "install", "-q", "-y"};
  if (has_apt()) command = {"env", "DEBIAN_FRONTEND=noninteractive", "apt-get", "install", "-qq"};
  command.insert(command.end(), packages.begin(), packages.end());
  return output_of(command).transform([](const std::string&) {});
}

}  // namespace matriarch::host
