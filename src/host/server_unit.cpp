#include "host/server_unit.hpp"

#include <fmt/format.h>

#include <array>
#include <iomanip>
#include <sstream>

#include "host/files.hpp"
#include "host/patroni_unit.hpp"
#include "host/server_files.hpp"
#include "host/systemd.hpp"
#include "system/file.hpp"

namespace matriarch::host {
namespace {

namespace fs = std::filesystem;

constexpr std::array kServerFiles{"/postgresql.conf", "/postgresql.auto.conf", "/pg_hba.conf", "/pg_ident.conf"};

// The drop-in that keeps the unit from starting.
std::string guard_of(const std::string& unit) {
  return drop_in_of(unit, "matriarch.conf");
}

// Unlike masking, this also works for a unit whose own file is in /etc, and for units that require it.
std::string refusal_to_start(const std::string& unit) {
  return fmt::format("[Unit]\nRefuseManualStart=yes\nConditionPathExists=!{}\n", guard_of(unit));
}

std::string drop_in_text(const std::string& unit, const std::string& data_dir) {
  return fmt::format("# Matriarch runs PostgreSQL {} on {}: `matriarch leave` on its last node gives it back.\n{}",
                     version_of_data(data_dir), data_dir, refusal_to_start(unit));
}

Result<void> add_drop_in(const std::string& unit, const std::string& text) {
  return write_for_system(guard_of(unit), text).and_then(reload_units);
}

ServerUnit server_unit_of(UnitProperties& properties) {
  ServerUnit unit{.name = properties["Id"]};
  std::string port = "5432";
  std::istringstream environment(properties["Environment"]);
  for (std::string word; environment >> std::quoted(word);) {
    const std::string name = word.substr(0, word.find('=')), value = word.substr(word.find('=') + 1);
    if (name == "PGDATA")
      unit.data_dir = value.substr(0, value.find_last_not_of('/') + 1);
    else if (name == "PGPORT")
      port = value;
    else if (!name.starts_with("PG_OOM_ADJUST_"))
      unit.variables.push_back(name);
  }
  if (const auto& file = properties["EnvironmentFiles"]; !file.empty())
    unit.variables.push_back(file.substr(0, file.rfind(" (")));
  for (const char* file : {"/postgresql.conf", "/postgresql.auto.conf"}) {
    if (auto set = setting_in(unit.data_dir + file, "port"); !set.empty()) port = std::move(set);
  }
  unit.port = static_cast<std::uint16_t>(std::atoi(port.c_str()));
  unit.version = version_of_data(unit.data_dir);
  unit.bin_dir = fs::path(program_in(properties["ExecStart"])).parent_path();
  return unit;
}

Result<void> restore_unit(const std::string& unit, const std::string& data_dir) {
  for (const char* file : kServerFiles) {
    if (auto moved = move_file(data_dir + file + ".before", data_dir + file); !moved) return moved;
  }
  return remove_standby_signal(data_dir)
      .and_then([&] { return remove(guard_of(unit)); })
      .and_then(reload_units)
      .and_then([&] { return systemctl({"start", unit}); });
}

}  // namespace

Result<std::vector<ServerUnit>> server_units() {
  std::vector<ServerUnit> found;
  auto shown = properties_of("postgresql*.service", "Id,MainPID,UnitFileState,Environment,EnvironmentFiles,ExecStart");
  if (!shown) return std::unexpected(shown.error());
  for (auto& properties : *shown) {
    const bool would_start = properties["UnitFileState"] == "enabled" && !system::exists(guard_of(properties["Id"]));
    if (properties["MainPID"] == "0" && !would_start) continue;
    if (auto unit = server_unit_of(properties); !unit.data_dir.empty()) found.push_back(std::move(unit));
  }
  return found;
}

Result<std::vector<std::string>> keep_units_off(const std::string& data_dir) {
  std::vector<std::string> kept_off;
  if (!has_systemd()) return kept_off;
  // systemctl's patterns find only units that are loaded, which a disabled one is not.
  for (const char* directory : {kOwnUnits, "/usr/lib/systemd/system"}) {
    for (const auto& file : sorted_entries(directory)) {
      const std::string name = file.filename();
      const bool is_server =
          name.starts_with("postgresql") && name.ends_with(".service") && !name.ends_with("@.service");
      if (!is_server || system::exists(guard_of(name))) continue;
      auto shown = properties_of(name, "Id,Environment");
      if (!shown) return std::unexpected(shown.error());
      std::error_code error;
      if (!fs::equivalent(server_unit_of(shown->at(0)).data_dir, data_dir, error)) continue;
      const auto added = add_drop_in(
          name,
          fmt::format("# {} is the data directory of a Matriarch node. Remove this file when that is no longer so.\n{}",
                      data_dir, refusal_to_start(name)));
      if (!added) return std::unexpected(added.error());
      kept_off.push_back(name);
    }
  }
  return kept_off;
}

Result<void> take_server(const ServerUnit& unit) {
  auto stopped = add_drop_in(unit.name, drop_in_text(unit.name, unit.data_dir)).and_then([&] {
    return systemctl({"stop", unit.name});
  });
  if (!stopped) return stopped;
  if (system::exists(unit.data_dir + "/postmaster.pid"))
    return std::unexpected(
        fmt::format("{} was stopped, but the server in {} is still running", unit.name, unit.data_dir));
  for (const char* file : kServerFiles) {
    if (auto moved = move_file(unit.data_dir + file, unit.data_dir + file + ".before"); !moved) return moved;
  }
  return {};
}

Result<std::string> give_back_to_unit(const std::string& data_dir) {
  for (const auto& directory : sorted_entries(kOwnUnits)) {
    std::string unit = directory.stem();
    if (system::read_file(guard_of(unit), 8192) == drop_in_text(unit, data_dir))
      return restore_unit(unit, data_dir).transform([&] { return unit; });
  }
  return std::string();
}

}  // namespace matriarch::host
