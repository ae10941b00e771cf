#include "setup/nodes/unmet_needs.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/algorithm/string/replace.hpp>
#include <filesystem>
#include <ranges>

#include "host/packages.hpp"
#include "system/locales.hpp"

namespace matriarch::setup {
namespace {

// The search of PostgreSQL's manual, "Dynamic Loading".
bool has_library(const std::string& name, std::string_view path, const std::string& library_directory) {
  return std::ranges::any_of(std::views::split(path, ':'), [&](const auto& directory) {
    std::string file = name.contains('/') ? name : fmt::format("{}/{}", std::string_view(directory), name);
    boost::replace_first(file, "$libdir", library_directory);
    std::error_code unreadable;
    return std::filesystem::is_regular_file(file, unreadable) ||
           std::filesystem::is_regular_file(file + ".so", unreadable);
  });
}

}  // namespace

std::vector<std::string> unmet_needs(const model::HostNeeds& needs, const std::string& library_directory) {
  std::vector<std::string> unmet;
  for (const std::string& library : needs.libraries) {
    if (!library_directory.empty() && !has_library(library, needs.library_path, library_directory))
      unmet.push_back(
          fmt::format("it lacks the library {}: install the package that the members have it from", library));
  }
  std::string sorted_by;
  for (const auto& [locale, version] : needs.locales) {
    if (!system::has_locale(locale))
      unmet.push_back(
          fmt::format("it lacks the locale {}: {}", locale,
                      host::has_rpm_layout() ? "install its glibc-langpack" : "add it by `dpkg-reconfigure locales`"));
    if (!version.empty()) sorted_by = version;
  }
  if (!sorted_by.empty() && sorted_by != system::c_library_version())
    unmet.push_back(
        fmt::format("it has version {} of the C library, but the cluster's text is sorted by {}, so indexes could miss "
                    "rows here: give it the members' operating system",
                    system::c_library_version(), sorted_by));
  if (needs.pgbackrest && host::installed_program("pgbackrest").empty())
    unmet.emplace_back("it lacks pgBackRest, which the cluster archives with: install the package pgbackrest");
  return unmet;
}

}  // namespace matriarch::setup
