#include "setup/nodes/unmet_needs.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <boost/algorithm/string/replace.hpp>
#include <filesystem>
#include <ranges>

#include "host/packages.hpp"
#include "host/programs.hpp"
#include "host/users.hpp"
#include "system/locales.hpp"

namespace matriarch::setup {
namespace {

// Searches as described in PostgreSQL's manual under "Dynamic Loading".
bool has_library(const std::string& name, std::string_view path, const std::string& library_directory) {
  return std::ranges::any_of(std::views::split(path, ':'), [&](const auto& directory) {
    std::string file = name.contains('/') ? name : fmt::format("{}/{}", std::string_view(directory), name);
    boost::replace_first(file, "$libdir", library_directory);
    std::error_code unreadable;
    return std::filesystem::is_regular_file(file, unreadable) ||
           std::filesystem::is_regular_file(file + ".so", unreadable);
  });
}

// The arguments are the directory of the binaries, and the statements. In single-user mode, the server takes one
// statement per line.
constexpr const char* kAskTemporaryServer = R"(set -e; cd /; data=$(mktemp -d); trap 'rm -rf "$data"' EXIT
"${1:+$1/}initdb" --no-sync --auth=reject --locale=C --encoding=UTF8 -D "$data" >/dev/null
printf '%s\n' "$2" | "${1:+$1/}postgres" --single -F -c exit_on_error=on -c log_min_messages=fatal -D "$data" template1)";

}  // namespace

std::string why_icu_differs(const model::HostNeeds& needs, const std::string& bin_dir) {
  if (needs.icu_locales.empty()) return {};
  std::string statements;
  for (const auto& [locale, version] : needs.icu_locales)
    statements += fmt::format(
        "CREATE COLLATION asked (provider = icu, locale = '{0}')\n"
        "SELECT format('<%s %s>', '{0}', collversion) FROM pg_collation WHERE collname = 'asked'\nDROP COLLATION "
        "asked\n",
        boost::replace_all_copy(locale, "'", "''"));
  const host::Words command{"sh", "-c", kAskTemporaryServer, "sh", bin_dir, statements};
  const auto said = host::output_of(::geteuid() == 0 ? host::as_service_user(command) : command);
  if (!said) return "the cluster uses ICU collations, but PostgreSQL cannot use ICU on this host: " + said.error();
  for (const auto& [locale, version] : needs.icu_locales) {
    const std::string prefix = fmt::format("\"<{} ", locale);
    const std::size_t at = said->find(prefix), from = at + prefix.size();
    const std::string here = at == std::string::npos ? "none" : said->substr(from, said->find('>', from) - from);
    if (here != version)
      return fmt::format(
          "its ICU has version {} of the collation {}, but the cluster uses version {}, so index scans could miss rows "
          "on this host: install the same operating system as on the members",
          here, locale, version);
  }
  return {};
}

std::vector<std::string> unmet_needs(const model::HostNeeds& needs, const std::string& library_directory) {
  std::vector<std::string> unmet;
  for (const std::string& library : needs.libraries) {
    if (!library_directory.empty() && !has_library(library, needs.library_path, library_directory))
      unmet.push_back(
          fmt::format("it lacks the library {}: install the package that provides it on the members", library));
  }
  std::string sorted_by;
  for (const auto& [locale, version] : needs.locales) {
    if (!system::has_locale(locale))
      unmet.push_back(fmt::format(
          "it lacks the locale {}: {}", locale,
          host::has_rpm_layout() ? "install its glibc-langpack" : "add it with `dpkg-reconfigure locales`"));
    if (!version.empty()) sorted_by = version;
  }
  if (!sorted_by.empty() && sorted_by != system::c_library_version())
    unmet.push_back(
        fmt::format("it has version {} of the C library, but the cluster's collations use version {}, so index scans "
                    "could miss rows on this host: install the same operating system as on the members",
                    system::c_library_version(), sorted_by));
  if (needs.pgbackrest && host::installed_program("pgbackrest").empty())
    unmet.emplace_back("it lacks pgBackRest, which the cluster uses for WAL archiving: install the package pgbackrest");
  return unmet;
}

}  // namespace matriarch::setup
