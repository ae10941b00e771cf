// The host's packages: where those of PostgreSQL put its programs and data, and installing a router's.
//
//   Debian, Ubuntu   /usr/lib/postgresql/17/bin   /var/lib/postgresql
//   PGDG's rpms      /usr/pgsql-17/bin            /var/lib/pgsql
//   Red Hat's rpms   /usr/bin                     /var/lib/pgsql
#pragma once

#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <vector>

#include "host/programs.hpp"

namespace matriarch::host {

struct Installed {
  int major = 0;  // 15
  std::string bin_dir;
};
// The newest first.
std::vector<Installed> installed_postgresql();
// The major version of the binaries in `bin_dir`, which need not belong to a package.
Result<int> major_version_in(const std::string& bin_dir);
// The directory that holds the binaries of that major version.
std::optional<std::string> programs_of(int major);

// Determined from the home directory of the user postgres.
bool has_rpm_layout();
// /var/lib/postgresql or /var/lib/pgsql
std::string postgresql_home();
// The command that installs PostgreSQL on this host. A `major` of 0 means any version.
std::string how_to_install(int major);

// Adapts the `postgresql` section of a node on another host, which may use the other package layout. A path below the
// other layout's home directory is moved below this host's, unless the other home directory exists here too.
void move_to_own_home(boost::json::object& postgresql, std::string_view key);
// Changes `bin_dir` to this host's directory for that version, unless it already holds that version.
void use_own_programs(boost::json::object& postgresql, int major);

// The path of a program that a package or the administrator has installed, or an empty string.
std::string installed_program(const std::string& name);
bool has_apt();
// Installs non-interactively with apt, or with dnf if there is no apt.
Result<void> install(const Words& packages);

}  // namespace matriarch::host
