#include "setup/unit_properties.hpp"

#include <sstream>

#include "setup/machine.hpp"
#include "system/file.hpp"

namespace matriarch::setup {

Result<std::vector<UnitProperties>> properties_of(const std::string& units, const std::string& names) {
  std::vector<UnitProperties> found(1);
  if (!system::exists("/run/systemd/system")) return std::vector<UnitProperties>();
  const auto shown = output_of({"systemctl", "show", "--all", "--property=" + names, "--", units});
  if (!shown) return tl::unexpected(shown.error());
  // NAME=VALUE, and an empty line between two units.
  std::istringstream lines(*shown);
  for (std::string line; std::getline(lines, line);) {
    if (const auto sign = line.find('='); sign != std::string::npos)
      found.back()[line.substr(0, sign)] = line.substr(sign + 1);
    else
      found.emplace_back();
  }
  std::erase_if(found, [](const UnitProperties& unit) { return unit.empty(); });
  return found;
}

// "{ path=/usr/bin/postgres ; argv[]=..."
std::string program_in(const std::string& exec_start) {
  const std::string first = exec_start.substr(0, exec_start.find(" ;"));
  return first.substr(first.find('=') + 1);
}

}  // namespace matriarch::setup
