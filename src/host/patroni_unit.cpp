#include "host/patroni_unit.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <sstream>

#include "host/files.hpp"
#include "host/systemd.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"
#include "system/file.hpp"
#include "system/proc.hpp"

namespace matriarch::host {
namespace {

namespace fs = std::filesystem;

// The last drop-in in alphabetical order wins, and this name sorts after the override.conf of `systemctl edit`.
constexpr const char* kMigrationDropIn = "zz-matriarch.conf";
constexpr std::string_view kOriginMark = "# Before: ";

// packaging/matriarch.service explains these settings. They apply while either program is stopping.
constexpr std::string_view kForStopping = R"([Service]
KillMode=process
Delegate=yes
TimeoutSec=900
RuntimeDirectory=matriarch
RuntimeDirectoryPreserve=yes
)";
constexpr std::string_view kForRunning = R"(Type=notify
NotifyAccess=all
ExecReload=
ExecReload=/bin/kill -HUP $MAINPID
OOMPolicy=continue
OOMScoreAdjust=-900
Environment=PG_OOM_ADJUST_FILE=/proc/self/oom_score_adj PG_OOM_ADJUST_VALUE=0
Restart=always
RestartSec=1
RestartPreventExitStatus=79
AmbientCapabilities=CAP_SYS_NICE CAP_IPC_LOCK
LimitMEMLOCK=infinity

[Unit]
StartLimitIntervalSec=0
)";

bool is_named(const std::string& program, std::string_view beginning) {
  return fs::path(program).filename().native().starts_with(beginning);
}

std::vector<std::string> arguments_of(const std::string& pid) {
  return system::process_arguments(std::atoi(pid.c_str())).value_or(std::vector<std::string>());
}

std::string heading_of(const PatroniUnit& unit) {
  return fmt::format("# Written by `matriarch migrate move`. `matriarch migrate back` removes this file.\n{}{}\n",
                     kOriginMark,
                     model::write_json(boost::json::object{
                         {"program", unit.program}, {"file", unit.source.path}, {"says_master", unit.says_master}}));
}

void read_drop_in(PatroniUnit& unit) {
  std::istringstream lines(system::read_file(unit.drop_in(), 64U << 10U).value_or(""));
  for (std::string line; std::getline(lines, line);) {
    const auto origin =
        line.starts_with(kOriginMark) ? model::read_json(line.substr(kOriginMark.size())) : std::nullopt;
    if (!origin || !origin->is_object()) continue;
    unit.has_drop_in = true;
    unit.says_master = model::flag_at(origin, "says_master");
    unit.program = model::text_at(origin->get_object(), "program");
    unit.source.path = model::text_at(origin->get_object(), "file");
  }
}

PatroniUnit patroni_unit_of(UnitProperties properties) {
  const std::string pid = properties["MainPID"];
  PatroniUnit unit{.name = properties["Id"],
                   .user = properties["User"] == "root" || properties["User"] == "0" ? "" : properties["User"],
                   .is_enabled = properties["UnitFileState"].starts_with("enabled"),
                   .program = program_in(properties["ExecStart"])};
  read_drop_in(unit);
  for (const char* hook : {"ExecStop", "ExecStopPost"}) {
    const std::string program = program_in(properties[hook]);
    if (!program.empty() && !is_named(program, "kill")) unit.stop_hook = program;
  }
  const std::vector<std::string> arguments = arguments_of(pid);
  if (arguments.empty()) return unit;
  unit.source.environment = environment_of(pid);
  unit.directory = system::process_directory(std::atoi(pid.c_str())).value_or("/");
  const auto file = patroni_file_in(arguments);
  using Runs = PatroniUnit::Runs;
  unit.runs = is_named(arguments.front(), "matriarch") ? Runs::kMatriarch : file ? Runs::kPatroni : Runs::kOther;
  if (file) unit.source.path = file->empty() ? "" : (fs::path(unit.directory) / *file).string();
  return unit;
}

bool bears_patronis_name(const std::string& unit) {
  return unit == "patroni.service" || unit.starts_with("patroni@");
}

// Checks the unit's definition, which only root can write, because any process can choose its own command line. The
// format is "{ path=... ; argv[]=WORDS ; ...".
bool is_defined_as_patroni(const std::string& exec_start) {
  constexpr std::string_view kWords = "argv[]=";
  const std::size_t begin = exec_start.find(kWords);
  std::istringstream words(begin == std::string::npos ? "" : exec_start.substr(begin + kWords.size()));
  return patroni_file_in({std::istream_iterator<std::string>(words), {}}).has_value();
}

Result<void> restart_with(const PatroniUnit& unit, const std::string& drop_in) {
  return write_for_system(unit.drop_in(), drop_in).and_then(reload_units).and_then([&] {
    return systemctl({"restart", "--", unit.name});
  });
}

}  // namespace

settings::Environment environment_of(const std::string& pid) {
  settings::Environment environment;
  std::istringstream entries(system::read_file(fmt::format("/proc/{}/environ", pid), 4U << 20U).value_or(""));
  for (std::string entry; std::getline(entries, entry, '\0');) {
    if (const auto sign = entry.find('='); sign != std::string::npos)
      environment[entry.substr(0, sign)] = entry.substr(sign + 1);
  }
  return environment;
}

std::string PatroniUnit::drop_in() const {
  return drop_in_of(name, kMigrationDropIn);
}

bool PatroniUnit::starts_patroni_directly() const {
  return fs::path(program).filename() == "patroni" || is_named(program, "python");
}

// `patroni FILE`, `python3 /opt/venv/bin/patroni FILE`, `python3 -u -m patroni FILE`, `python3 patroni.py FILE`
std::optional<std::string> patroni_file_in(const std::vector<std::string>& arguments) {
  const auto is_operand = [](const std::string& word) { return !word.empty() && !word.starts_with('-'); };
  auto program = arguments.begin();
  if (program != arguments.end() && is_named(*program, "python"))
    program = std::find_if(program + 1, arguments.end(), is_operand);
  if (program == arguments.end()) return std::nullopt;
  if (const fs::path name = fs::path(*program).filename(); name != "patroni" && name != "patroni.py")
    return std::nullopt;
  const auto file = std::find_if(program + 1, arguments.end(), is_operand);
  return file == arguments.end() ? "" : *file;
}

std::set<std::string> migrated_units() {
  std::set<std::string> names;
  for (const auto& directory : sorted_entries(kOwnUnits)) {
    if (system::exists(directory / kMigrationDropIn)) names.insert(directory.stem());
  }
  return names;
}

Result<std::vector<PatroniUnit>> patroni_units() {
  auto loaded = properties_of("*.service", "Id,MainPID");
  if (!loaded) return std::unexpected(loaded.error());
  std::set<std::string> names = migrated_units();
  for (auto& unit : *loaded) {
    const std::vector<std::string> arguments = arguments_of(unit["MainPID"]);
    if (patroni_file_in(arguments) || (bears_patronis_name(unit["Id"]) && !arguments.empty())) names.insert(unit["Id"]);
  }
  std::vector<PatroniUnit> units;
  for (const std::string& name : names) {
    auto shown = properties_of(name, "Id,MainPID,User,UnitFileState,ExecStart,ExecStop,ExecStopPost");
    if (!shown) return std::unexpected(shown.error());
    for (auto& properties : *shown) {
      PatroniUnit unit = patroni_unit_of(properties);
      if (unit.has_drop_in || bears_patronis_name(name) || is_defined_as_patroni(properties["ExecStart"]))
        units.push_back(std::move(unit));
    }
  }
  return units;
}

std::string drop_in_text(const PatroniUnit& unit, const std::string& command) {
  return fmt::format("{}{}ExecStart=\nExecStart={}\n{}{}", heading_of(unit), kForStopping, command,
                     unit.says_master ? "Environment=MATRIARCH_CALLBACK_PRIMARY=master\n" : "", kForRunning);
}

Result<void> switch_to_matriarch(const PatroniUnit& unit, const std::string& command) {
  return restart_with(unit, drop_in_text(unit, command));
}

Result<void> switch_to_patroni(const PatroniUnit& unit) {
  return restart_with(unit, heading_of(unit) + std::string(kForStopping));
}

bool has_ended(const PatroniUnit& unit) {
  auto shown = properties_of(unit.name, "ActiveState").value_or(std::vector<UnitProperties>());
  return !shown.empty() && (shown[0]["ActiveState"] == "failed" || shown[0]["ActiveState"] == "inactive");
}

Result<void> remove_drop_in(const PatroniUnit& unit) {
  if (auto removed = remove(unit.drop_in()); !removed) return removed;
  std::error_code has_others;
  fs::remove(fs::path(unit.drop_in()).parent_path(), has_others);
  return reload_units();
}

}  // namespace matriarch::host
