#include "host/node_service.hpp"

#include <fmt/format.h>
#include <linux/capability.h>

#include <set>
#include <sstream>

#include "host/files.hpp"
#include "host/node_card.hpp"
#include "host/systemd.hpp"
#include "host/users.hpp"
#include "system/file.hpp"

namespace matriarch::host {
namespace {

namespace fs = std::filesystem;

constexpr const char *kWitnessDropIn = "witness.conf", *kDisksDropIn = "disks.conf",
                     *kVirtualIpDropIn = "virtual-ip.conf", *kInheritedDropIn = "from-patroni.conf";
constexpr const char* kWitnessUnit =
    "[Service]\nType=exec\nExecStart=\nExecStart=/usr/bin/matriarch witness /etc/matriarch/%i.yml\n";
constexpr const char* kVirtualIpUnit = "[Service]\nAmbientCapabilities=CAP_NET_ADMIN CAP_NET_RAW\n";

std::string drop_in_of_node(const std::string& cluster, const char* name) {
  return drop_in_of(service_of(cluster) + ".service", name);
}

// systemd does not follow symbolic links, and an adopted server may use them for its WAL and tablespaces.
std::string disks_unit(const fs::path& data_dir) {
  std::error_code error;
  auto places = sorted_entries(data_dir / "pg_tblspc");
  places.insert(places.end(), {data_dir, data_dir / "pg_wal"});
  std::set<std::string> words{unit_word(data_dir)};
  for (const auto& place : places) {
    if (const auto real = fs::canonical(place, error); !error) words.insert(unit_word(real));
  }
  std::string unit = fmt::format("[Unit]\nRequiresMountsFor={}\n", fmt::join(words, " "));
  // ProtectSystem= makes /usr read-only, but a data directory may be there, such as /usr/local/pgsql/data.
  if (data_dir.string().starts_with("/usr/"))
    unit += fmt::format("[Service]\nReadWritePaths={}\n", unit_word(data_dir.parent_path()));
  return unit;
}

}  // namespace

Files::Files(const std::string& cluster, const std::string& above)
    : configuration(above + "/" + cluster + ".yml"),
      directory(above + "/" + cluster),
      certificate(directory + "/node.crt"),
      key(directory + "/node.key"),
      authority(directory + "/authority.crt"),
      authority_key(directory + "/authority.key"),
      peers(directory + "/peers") {}

std::string store_directory_of(const std::string& cluster) {
  return "/var/lib/matriarch/" + cluster;
}

std::vector<std::string> existing_nodes() {
  std::vector<std::string> files;
  for (const fs::path& file : sorted_entries(fs::path(Files("").configuration).parent_path())) {
    if (file.extension() == ".yml" || file.extension() == ".yaml") files.push_back(file);
  }
  return files;
}

std::optional<std::string> existing_node() {
  const auto files = existing_nodes();
  return files.empty() ? std::nullopt : std::optional(files.front());
}

std::string service_of(const std::string& cluster) {
  return "matriarch@" + cluster;
}

Result<void> fit_service(const std::string& cluster, const std::string& data_dir) {
  if (data_dir.empty()) return write_for_system(drop_in_of_node(cluster, kWitnessDropIn), kWitnessUnit);
  return write_for_system(drop_in_of_node(cluster, kDisksDropIn), disks_unit(data_dir));
}

bool has_virtual_ip_drop_in(const std::string& cluster) {
  return system::exists(drop_in_of_node(cluster, kVirtualIpDropIn));
}

Result<void> set_virtual_ip_drop_in(const std::string& cluster, bool is_wanted) {
  const std::string file = drop_in_of_node(cluster, kVirtualIpDropIn);
  return is_wanted ? write_for_system(file, kVirtualIpUnit) : remove(file);
}

Result<std::optional<bool>> runs_with_network_rights(const std::string& cluster) {
  const auto said = output_of({"systemctl", "show", "--value", "--property=MainPID", service_of(cluster)});
  if (!said) return std::unexpected(said.error());
  pid_t guardian = 0;
  std::istringstream(*said) >> guardian;
  const std::string status = system::read_file(fmt::format("/proc/{}/status", guardian), 64 << 10).value_or("");
  constexpr std::string_view kKey = "CapAmb:";
  const std::size_t at = status.find(kKey);
  if (at == std::string::npos) return std::optional<bool>();
  return std::optional((std::stoull(status.substr(at + kKey.size()), nullptr, 16) >> CAP_NET_ADMIN & 1U) != 0);
}

Result<void> set_inherited_drop_in(const std::string& cluster, const std::string& content) {
  const std::string file = drop_in_of_node(cluster, kInheritedDropIn);
  return write_for_system(file, "").and_then([&]() -> Result<void> {
    const auto written = system::write_atomically(file, content, 0640);
    return written ? give_to_group(file, kServiceUser) : std::unexpected(written.error().message());
  });
}

void remove_drop_ins_of_node(const std::string& cluster) {
  std::error_code error;
  for (const char* name : {kWitnessDropIn, kDisksDropIn, kVirtualIpDropIn, kInheritedDropIn})
    fs::remove(drop_in_of_node(cluster, name), error);
}

void remove_node(const model::Settings& settings) {
  const Files files(settings.scope);
  std::error_code error;
  if (const auto* embedded = std::get_if<model::EmbeddedStoreSettings>(&settings.store))
    fs::remove_all(embedded->data_dir, error);
  remove_drop_ins_of_node(settings.scope);
  remove_card(settings.run_dir.empty() ? usual_run_directory(settings) : settings.run_dir);
  fs::remove_all(files.directory, error);
  fs::remove(files.configuration, error);  // last, so that an interrupted command can be repeated
}

}  // namespace matriarch::host
