#include "host/systemd.hpp"

#include <fmt/format.h>

#include <cstdlib>
#include <sstream>

#include "system/command.hpp"
#include "system/file.hpp"

namespace matriarch::host {

bool has_systemd() {
  return system::exists("/run/systemd/system");
}

Result<void> systemctl(const Words& words) {
  Words line{"systemctl"};
  line.insert(line.end(), words.begin(), words.end());
  return run(std::move(line));
}

Result<void> reload_units() {
  return systemctl({"daemon-reload"});
}

bool is_active(const std::string& unit) {
  return systemctl({"--quiet", "is-active", unit}).has_value();
}

bool is_enabled(const std::string& unit) {
  return systemctl({"--quiet", "is-enabled", unit}).has_value();
}

// Without NOTIFY_SOCKET this process may merely descend from some service, such as sshd or cron. A unit below
// /user.slice is a user unit and does not count.
std::string own_unit() {
  if (std::getenv("NOTIFY_SOCKET") == nullptr) return {};
  std::istringstream lines(system::read_file("/proc/self/cgroup", 64U << 10U).value_or(""));
  std::string unit;
  for (std::string line; std::getline(lines, line);) {
    if (line.contains("/user.slice/")) return {};
    for (const auto& part : std::filesystem::path(line)) {
      if (part.extension() == ".service") unit = part;
    }
  }
  return has_systemd() ? unit : "";
}

// With --root, systemctl reads the files itself. A script that a removed package has left in /etc/init.d does not
// count.
Result<std::optional<std::string>> why_not_started_at_boot(const std::string& unit) {
  const auto asked = system::run({.argv = {"systemctl", "--root=/", "is-enabled", "--", unit},
                                  .environment = {"LC_ALL=C", "SYSTEMCTL_SKIP_SYSV=1"}},
                                 std::chrono::seconds(5));
  if (!asked || asked->timed_out) return std::unexpected("systemctl is-enabled: " + system::failure_of(asked));
  const std::string state = asked->output.substr(0, asked->output.find('\n'));
  if (state == "disabled" || state.starts_with("masked")) return fmt::format("its systemd unit {} is {}", unit, state);
  if (state == "not-found" || asked->errors.contains("No such file"))
    return fmt::format("the file of its systemd unit {} is missing", unit);
  if (state.empty()) return std::unexpected("systemctl is-enabled: " + asked->describe());
  return std::optional<std::string>();
}

Result<std::vector<UnitProperties>> properties_of(const std::string& units, const std::string& names) {
  std::vector<UnitProperties> found(1);
  if (!has_systemd()) return std::vector<UnitProperties>();
  const auto shown = output_of({"systemctl", "show", "--all", "--property=" + names, "--", units});
  if (!shown) return std::unexpected(shown.error());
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

std::string drop_in_of(const std::string& unit, const std::string& name) {
  return fmt::format("{}/{}.d/{}", kOwnUnits, unit, name);
}

// systemd.syntax(7)
std::string unit_word(const std::filesystem::path& path) {
  std::string word = "\"";
  for (const char c : path.string()) {
    if (c == '"' || c == '\\' || c == '%') word += c == '%' ? '%' : '\\';
    word += c;
  }
  return word + '"';
}

}  // namespace matriarch::host
