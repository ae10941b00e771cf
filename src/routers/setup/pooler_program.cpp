#include "routers/setup/pooler_program.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <regex>

#include "host/packages.hpp"
#include "host/programs.hpp"
#include "model/pgbouncer_faults.hpp"
#include "routers/vocabulary.hpp"

namespace matriarch::routers {
namespace {

struct PoolerPackage {
  std::string version, changelog;
};

// Empty for a program that no package has installed, and where Debian's documentation was left out.
PoolerPackage package_of(const std::filesystem::path& program) {
  if (!host::has_apt()) {
    return {host::output_of({"rpm", "-qf", "--queryformat", "%{VERSION}-%{RELEASE}", program}).value_or(""),
            host::output_of({"rpm", "-qf", "--changelog", program}).value_or("")};
  }
  const auto file = program.parent_path().parent_path() / "share/doc/pgbouncer/changelog.Debian.gz";
  const std::string changelog = host::output_of({"gzip", "-dc", file}).value_or("");
  std::smatch first;
  std::regex_search(changelog, first, std::regex(R"(^pgbouncer \(([^)]+)\))"));
  return {first.empty() ? "" : first[1].str(), changelog};
}

}  // namespace

PoolerProgram examine_pooler(const std::string& path) {
  if (path.empty()) return {};
  const auto version = model::parse_pgbouncer_version(must(host::output_of({path, "--version"})));
  if (!version) throw Failure{path + " did not report its version"};
  const PoolerPackage package = package_of(std::filesystem::canonical(path));
  if (model::parse_pgbouncer_version(package.version) != version) return {.version = *version};
  return {*version, package.version, model::backported_fixes(*version, package.changelog)};
}

void require_whole_pipelines(const PoolerProgram& program) {
  if (program.version == 0 || program.version >= model::kPgbouncerWithPipelines) return;
  throw Failure{
      fmt::format("a transaction pool requires PgBouncer 1.21 or later, but this host has {}.{}. Older versions can "
                  "drop some statements of a pipeline and commit the others, without an error.\nChoose one:\n  install "
                  "a newer PgBouncer:  from Debian 13, or from PostgreSQL's package repository (PGDG)\n  use a session "
                  "pool:         --pool session\n  accept the risk:            --risk-partial-pipelines",
                  program.version / 10000, program.version / 100 % 100)};
}

}  // namespace matriarch::routers
