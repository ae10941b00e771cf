#include "setup/nodes/vacancy.hpp"

#include <fmt/format.h>

#include <filesystem>

#include "host/disks.hpp"
#include "host/files.hpp"
#include "host/packages.hpp"
#include "host/ports.hpp"
#include "host/server_unit.hpp"

namespace matriarch::setup {
namespace {

Failure held_by(const host::DebianCluster& cluster, const std::string& what, bool may_take_over) {
  return Failure{fmt::format(
      "{0}: it belongs to the Debian cluster {1}/{2}, which may be in use. {3}To remove that cluster with its data, "
      "run: pg_dropcluster --stop {1} {2}. To leave it alone, specify another --port and --data-dir",
      what, cluster.version, cluster.name,
      may_take_over ? fmt::format("To make it the first node, run: matriarch create --from {}. ", cluster.data_dir)
                    : std::string())};
}

// No RPM creates or starts a server automatically, so every server was set up on purpose. A unit that is only enabled
// starts at the next boot.
void check_server_units(const node_files::Place& place, bool may_take_over) {
  for (const auto& unit : must(host::server_units())) {
    std::error_code error;
    const bool has_data = !unit.version.empty();
    const bool holds_directory =
        unit.data_dir == place.data_dir || std::filesystem::equivalent(unit.data_dir, place.data_dir, error);
    if (!holds_directory && !(has_data && unit.port == place.port)) continue;
    throw Failure{
        fmt::format("{0} belongs to {1}. {2}To stop it permanently, run: systemctl disable --now {1}. To leave it "
                    "alone, specify another --port and --data-dir",
                    holds_directory ? place.data_dir : fmt::format("port {}", place.port), unit.name,
                    may_take_over && has_data
                        ? fmt::format("To make it the first node, run: matriarch create --from {}. ", unit.data_dir)
                        : std::string())};
  }
}

}  // namespace

Vacancy::Vacancy(const node_files::Place& place, bool may_take_over, std::string_view ours)
    : data_dir_(place.data_dir) {
  if (const auto usable = host::check_data_directory(data_dir_); !usable)
    throw Failure{fmt::format("{}: fix that, or choose another directory with --data-dir", usable.error())};
  if (host::has_rpm_layout()) check_server_units(place, may_take_over);
  std::error_code error;
  bool has_data = std::filesystem::exists(data_dir_, error) && !std::filesystem::is_empty(data_dir_, error);
  const auto entries = host::sorted_entries(data_dir_);
  if (entries.size() == 1 && entries.front().filename() == ours) has_data = false;
  bool is_taken = host::is_taken(place.port);
  const std::string not_empty = data_dir_ + " is not empty",
                    taken = fmt::format("port {} is already in use", place.port);
  for (const auto& cluster : host::debian_clusters()) {
    const bool holds_data = has_data && std::filesystem::equivalent(cluster.data_dir, data_dir_, error);
    // A stopped cluster counts too, because it would claim its port again at the next boot.
    if (!holds_data && cluster.port != place.port) continue;
    const bool holds_port = is_taken && cluster.port == place.port && host::is_running(cluster);
    if (const auto name = host::name_aside(cluster); name && host::is_unused(cluster))
      unused_.emplace_back(cluster, *name);
    else if (holds_data || holds_port)
      throw held_by(cluster, holds_data ? not_empty : taken, may_take_over);
    if (holds_data) has_data = false;
    if (holds_port) is_taken = false;
  }
  if (has_data) throw Failure{not_empty + ": choose another directory with --data-dir"};
  if (is_taken) throw Failure{taken + ": choose another port with --port"};
}

void Vacancy::tell(Client& client) const {
  for (const auto& [cluster, name] : unused_)
    client.inform("# The Debian cluster {}/{} is empty: it would be stopped and renamed to {}", cluster.version,
                  cluster.name, name);
}

void Vacancy::clear(NewNode& node) const {
  for (const auto& [cluster, name] : unused_) {
    must(host::set_aside(cluster, name));
    node.say(
        fmt::format("stopped and renamed the empty Debian cluster {0}/{1}. To remove it, run: pg_dropcluster {0} {2}",
                    cluster.version, cluster.name, name));
  }
  must(host::prepare_data_directory(data_dir_));
  if (!host::has_rpm_layout()) return;
  for (const auto& unit : must(host::keep_units_off(data_dir_)))
    node.say(fmt::format("{0} uses the same data directory, and is now prevented from starting. See: systemctl cat {0}",
                         unit));
}

}  // namespace matriarch::setup
