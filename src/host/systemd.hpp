// All access to systemd: commands, queries, and quoting for unit files.
#pragma once

#include <filesystem>
#include <map>
#include <optional>

#include "host/programs.hpp"

namespace matriarch::host {

inline constexpr const char* kOwnUnits = "/etc/systemd/system";

bool has_systemd();
Result<void> systemctl(const Words& words);
// Runs `systemctl daemon-reload`.
Result<void> reload_units();
bool is_active(const std::string& unit);
bool is_enabled(const std::string& unit);

// The unit that waits for this process to report readiness, or an empty string if there is none.
std::string own_unit();
// The reason why the unit would not start at boot. Needs neither root nor D-Bus.
Result<std::optional<std::string>> why_not_started_at_boot(const std::string& unit);

using UnitProperties = std::map<std::string, std::string>;
// Returns the properties of a unit, or of the loaded units that match a pattern. `names` is a comma-separated list.
// Empty without systemd.
Result<std::vector<UnitProperties>> properties_of(const std::string& units, const std::string& names);
// The program that the property ExecStart, or one like it, begins with.
std::string program_in(const std::string& exec_start);

// The path of a drop-in for `unit`, whose name must include the suffix ".service".
std::string drop_in_of(const std::string& unit, const std::string& name);
// Quotes a path for use as one word of a unit's setting.
std::string unit_word(const std::filesystem::path& path);

}  // namespace matriarch::host
