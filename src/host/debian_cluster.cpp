#include "host/debian_cluster.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <regex>
#include <sstream>

#include "host/disks.hpp"
#include "host/files.hpp"
#include "host/server_files.hpp"
#include "host/systemd.hpp"
#include "host/users.hpp"
#include "system/file.hpp"

namespace matriarch::host {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kTaken = "# Matriarch runs this server: `matriarch leave` on its last node gives it back.\n";

std::string start_file(const DebianCluster& cluster) {
  return cluster.directory + "/start.conf";
}

// Debian also starts the cluster if start.conf is missing.
bool says_auto(const fs::path& start_file) {
  std::ifstream lines(start_file);
  for (std::string line, word; std::getline(lines, line);) {
    if (std::istringstream(line.substr(0, line.find('#'))) >> word) return word == "auto";
  }
  return true;
}

std::string system_settings(const DebianCluster& cluster) {
  return cluster.data_dir + "/postgresql.auto.conf";
}

// pg_dropcluster, and therefore the purge of an old PostgreSQL version, deletes the directory in data_directory even
// while our server runs on it. The included file names an empty directory instead; psql still finds the port.
// packaging/debian/postinst creates the same file.
constexpr std::string_view kIncludesDecoy = "\ninclude_if_exists = 'matriarch.conf'\n";

std::string decoy_file(const DebianCluster& cluster) {
  return cluster.directory + "/matriarch.conf";
}

std::string decoy_directory(const DebianCluster& cluster) {
  return cluster.directory + "/run-by-matriarch";
}

Result<void> hide_data(const DebianCluster& cluster) {
  const std::string file = cluster.directory + "/postgresql.conf";
  const auto content = system::read_file(file, 1 << 20);
  if (!content) return std::unexpected(content.error().message());
  if (!content->ends_with(kIncludesDecoy) && !(std::ofstream(file, std::ios::app) << kIncludesDecoy << std::flush))
    return std::unexpected(file + " cannot be written");
  return prepare_data_directory(decoy_directory(cluster)).and_then([&] {
    return write_for_system(decoy_file(cluster), fmt::format("data_directory = '{}'\n", decoy_directory(cluster)));
  });
}

Result<void> show_data(const DebianCluster& cluster) {
  const std::string file = cluster.directory + "/postgresql.conf";
  const std::string content = system::read_file(file, 1 << 20).value_or("");
  std::error_code error;
  fs::remove(decoy_file(cluster), error);
  if (!error) fs::remove(decoy_directory(cluster), error);
  if (!error && content.ends_with(kIncludesDecoy)) fs::resize_file(file, content.size() - kIncludesDecoy.size(), error);
  return error ? std::unexpected(fmt::format("{}: {}", cluster.directory, error.message())) : Result<void>();
}

// Objects created by initdb have lower OIDs (FirstNormalObjectId in PostgreSQL's transam.h). The OID counter itself is
// no evidence, because autovacuum advances it in a cluster's first minute.
constexpr unsigned long kFirstObjectOfUsers = 16384;
constexpr const char* kLargeObjectsFile = "2613";

// Databases, tables and sequences are stored in directories and files that are named after their OIDs.
bool has_only_files_of_initdb(const fs::path& data_dir) {
  const auto is_of_users = [](const fs::path& path) {
    return std::strtoul(path.filename().c_str(), nullptr, 10) >= kFirstObjectOfUsers;
  };
  std::error_code error;
  for (fs::recursive_directory_iterator entry(data_dir / "base", error), end; !error && entry != end;
       entry.increment(error)) {
    if (is_of_users(*entry) || (entry->path().filename() == kLargeObjectsFile && entry->file_size(error) != 0))
      return false;
  }
  return !error && fs::is_empty(data_dir / "pg_tblspc", error) && fs::is_empty(data_dir / "pg_replslot", error) &&
         !system::exists(data_dir / "standby.signal") && !system::exists(data_dir / "recovery.signal");
}

// Roles, views and functions have no files, so only a query finds them.
bool has_only_objects_of_initdb(const DebianCluster& cluster) {
  const std::string question = fmt::format(
      "SELECT max(oid) < {} FROM (SELECT oid FROM pg_authid UNION ALL SELECT oid FROM pg_namespace UNION ALL SELECT "
      "objid FROM pg_depend) o",
      kFirstObjectOfUsers);
  return output_of(as_service_user({"psql", "--cluster", cluster.version + "/" + cluster.name, "-XwAtc", question,
                                    "dbname=postgres connect_timeout=10"}))
             .value_or("") == "t\n";
}

}  // namespace

std::vector<DebianCluster> debian_clusters(const std::string& below) {
  std::vector<DebianCluster> found;
  for (const auto& version : sorted_entries(below)) {
    for (const auto& cluster : sorted_entries(version)) {
      const auto file = cluster / "postgresql.conf";
      const std::string data_dir = setting_in(file, "data_directory"), port = setting_in(file, "port");
      if (data_dir.empty()) continue;
      found.push_back({.version = version.filename(),
                       .name = cluster.filename(),
                       .data_dir = data_dir,
                       .port = static_cast<std::uint16_t>(port.empty() ? 5432 : std::atoi(port.c_str())),
                       .directory = cluster});
    }
  }
  return found;
}

std::optional<DebianCluster> debian_cluster_on(const std::string& data_dir, const std::string& below) {
  for (auto& cluster : debian_clusters(below)) {
    std::error_code error;
    if (fs::equivalent(cluster.data_dir, data_dir, error)) return cluster;
  }
  return std::nullopt;
}

std::optional<std::string> start_file_that_starts(const std::string& data_dir, const std::string& below) {
  for (const auto& version : sorted_entries(below)) {
    for (const auto& cluster : sorted_entries(version)) {
      for (const char* name : {"postgresql.conf", "postgresql.base.conf"}) {
        std::error_code error;
        if (fs::equivalent(setting_in(cluster / name, "data_directory"), data_dir, error) &&
            says_auto(cluster / "start.conf"))
          return cluster / "start.conf";
      }
    }
  }
  return std::nullopt;
}

// These may be the node's own configuration files, in which a decoy data_directory would mislead the node's server.
// That server needs no data_directory, so the setting is commented out, and Debian's scripts then follow the link
// `pgdata`.
Result<void> take_off_list(const std::string& data_dir, const std::string& version, const std::string& below) {
  for (const auto& cluster : sorted_entries(fs::path(below) / version)) {
    for (const fs::path& file : {cluster / "postgresql.conf", cluster / "postgresql.base.conf"}) {
      std::error_code error;
      if (!fs::equivalent(setting_in(file, "data_directory"), data_dir, error)) continue;
      const fs::path decoy = decoy_directory({.directory = cluster});
      fs::create_directory(decoy, error);
      if (!error) fs::remove(cluster / "pgdata", error);
      if (!error) fs::create_symlink(decoy, cluster / "pgdata", error);
      const auto written = system::read_file(file, 1 << 20).and_then([&](const std::string& text) {
        const std::regex setting(R"((^|\n)[ \t]*(data_directory))");
        return system::write_atomically(file, std::regex_replace(text, setting, "$1#$2"),
                                        static_cast<mode_t>(fs::status(file).permissions()));
      });
      if (error || !written)
        return std::unexpected(
            fmt::format("{} names this data directory, so purging PostgreSQL {} would delete the data. Remove "
                        "data_directory from that file ({})",
                        file.string(), version, error ? error.message() : written.error().message()));
    }
  }
  return {};
}

std::vector<std::string> variables_of(const DebianCluster& cluster) {
  std::ifstream lines(cluster.directory + "/environment");
  std::vector<std::string> names;
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line.substr(0, line.find_first_of("#=")));
    if (std::string name; words >> name) names.push_back(name);
  }
  return names;
}

bool is_running(const DebianCluster& cluster) {
  return system::exists(cluster.data_dir + "/postmaster.pid");
}

bool is_unused(const DebianCluster& cluster) {
  return has_only_files_of_initdb(cluster.data_dir) && (!is_running(cluster) || has_only_objects_of_initdb(cluster));
}

std::optional<std::string> name_aside(const DebianCluster& cluster) {
  // A cluster outside the default location was created on purpose.
  if (cluster.data_dir != fmt::format("/var/lib/postgresql/{}/{}", cluster.version, cluster.name)) return std::nullopt;
  // A mount point or a symbolic link in this location was put there to hold the data.
  struct statx found{};
  if (::statx(AT_FDCWD, cluster.data_dir.c_str(), AT_SYMLINK_NOFOLLOW, STATX_TYPE, &found) != 0 ||
      !S_ISDIR(found.stx_mode) || (found.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0)
    return std::nullopt;
  const std::string ending = "_unused";
  if (cluster.name.ends_with(ending) || system::exists(cluster.directory + ending) ||
      system::exists(cluster.data_dir + ending))
    return std::nullopt;
  return cluster.name + ending;
}

Result<void> set_aside(const DebianCluster& cluster, const std::string& name) {
  if (is_running(cluster)) {
    if (auto stopped = run({"pg_ctlcluster", cluster.version, cluster.name, "stop"}); !stopped) return stopped;
  }
  if (auto marked = write_for_system(start_file(cluster),
                                     "# This cluster was empty, and a Matriarch node has replaced it.\ndisabled\n");
      !marked)
    return marked;
  // Does the work of pg_renamecluster, which fails on a container's overlay file system.
  const std::string data_dir = fs::path(cluster.data_dir).replace_filename(name);
  const std::string directory = fs::path(cluster.directory).replace_filename(name);
  const std::pair<const char*, std::string> paths[] = {
      {"data_directory", data_dir},
      {"hba_file", directory + "/pg_hba.conf"},
      {"ident_file", directory + "/pg_ident.conf"},
      {"external_pid_file", fmt::format("/var/run/postgresql/{}-{}.pid", cluster.version, name)}};
  // Change the paths first, so that after an interruption at any point pg_dropcluster cannot reach the new node's data.
  for (const auto& [setting, path] : paths) {
    if (auto set = run({"pg_conftool", cluster.directory + "/postgresql.conf", "set", setting, path}); !set) return set;
  }
  for (const auto& [from, to] : {std::pair(cluster.directory, directory), std::pair(cluster.data_dir, data_dir)}) {
    if (auto moved = run({"mv", "--no-target-directory", from, to}); !moved) return moved;
  }
  // Under its old name, the file would be mistaken for the log of the node's server.
  const auto log_of = [&](const std::string& one) {
    return fmt::format("/var/log/postgresql/postgresql-{}-{}.log", cluster.version, one);
  };
  return move_file(log_of(cluster.name), log_of(name));
}

Result<void> take_server(const DebianCluster& cluster) {
  if (auto marked = write_for_system(start_file(cluster), std::string(kTaken) + "auto\n"); !marked) return marked;
  if (auto stopped = run({"pg_ctlcluster", cluster.version, cluster.name, "stop", "-m", "fast"}); !stopped)
    return stopped;
  return move_file(system_settings(cluster), system_settings(cluster) + ".before");
}

Result<void> keep_server_off(const DebianCluster& cluster) {
  return write_for_system(start_file(cluster), std::string(kTaken) + "disabled\n").and_then([&] {
    return hide_data(cluster);
  });
}

Result<bool> give_server_back(const DebianCluster& cluster) {
  const auto content = system::read_file(start_file(cluster), 4096);
  if (!content || !content->starts_with(kTaken) || version_of_data(cluster.data_dir) != cluster.version) return false;
  if (auto shown = show_data(cluster); !shown) return std::unexpected(shown.error());
  if (auto moved = move_file(system_settings(cluster) + ".before", system_settings(cluster)); !moved)
    return std::unexpected(moved.error());
  if (auto removed = remove_standby_signal(cluster.data_dir); !removed) return std::unexpected(removed.error());
  if (auto unmarked = write_for_system(start_file(cluster), "auto\n"); !unmarked)
    return std::unexpected(unmarked.error());
  // Debian's generator reads start.conf only when systemd is reloaded. Until then postgresql.service would not start
  // this cluster.
  if (auto reloaded = has_systemd() ? reload_units() : Result<void>(); !reloaded)
    return std::unexpected(reloaded.error());
  if (auto started = run({"pg_ctlcluster", cluster.version, cluster.name, "start"}); !started)
    return std::unexpected(started.error());
  return true;
}

}  // namespace matriarch::host
