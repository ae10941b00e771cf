#include "setup/layout.hpp"

#include <fmt/format.h>
#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>

#include "model/json_fields.hpp"
#include "setup/machine.hpp"
#include "setup/sorted_entries.hpp"

namespace matriarch::setup {
namespace {

constexpr std::string_view kDebianHome = "/var/lib/postgresql", kRpmHome = "/var/lib/pgsql";

bool has_server(const std::filesystem::path& bin_dir) {
  return ::access((bin_dir / "postgres").c_str(), X_OK) == 0;
}

}  // namespace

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

}  // namespace matriarch::setup
