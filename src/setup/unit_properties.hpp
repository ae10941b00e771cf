// What systemd says of its units.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "setup/certificates.hpp"

namespace matriarch::setup {

inline constexpr const char* kOwnUnits = "/etc/systemd/system";

using UnitProperties = std::map<std::string, std::string>;

// Of a unit, or of the loaded ones that match a pattern. `names` is a list with commas. None without systemd.
Result<std::vector<UnitProperties>> properties_of(const std::string& units, const std::string& names);

// Of the value of ExecStart.
std::string program_in(const std::string& exec_start);

}  // namespace matriarch::setup
