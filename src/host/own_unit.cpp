#include "host/own_unit.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/algorithm/string/replace.hpp>
#include <boost/algorithm/string/trim.hpp>
#include <iterator>
#include <sstream>

#include "host/files.hpp"
#include "host/node_service.hpp"
#include "host/systemd.hpp"

namespace matriarch::host {
namespace {

constexpr const char* kRetiredDropIn = "zz-matriarch-finished.conf";
// The user's scripts have run without these restrictions so far, and may depend on that.
constexpr const char* kWithoutOurRestrictions = "ProtectSystem=no\nCapabilityBoundingSet=~\n";

bool is_inherited(std::string_view key) {
  constexpr std::array kOurs{"Description",
                             "Documentation",
                             "ExecStart",
                             "ExecReload",
                             "Type",
                             "NotifyAccess",
                             "KillMode",
                             "KillSignal",
                             "Delegate",
                             "PIDFile",
                             "SyslogIdentifier",
                             "WatchdogSec",
                             "User",
                             "OOMPolicy",
                             "OOMScoreAdjust",
                             "PartOf",
                             "ReloadPropagatedFrom"};
  constexpr std::array kBeginningsOfOurs{"Restart", "Timeout", "StartLimit", "RuntimeDirectoryMode",
                                         "RuntimeDirectoryPreserve"};
  return !std::ranges::contains(kOurs, key) &&
         std::ranges::none_of(kBeginningsOfOurs, [&](const char* one) { return key.starts_with(one); });
}

// With this drop-in, starting the node's unit first stops Patroni's unit.
std::string conflict_of(const std::string& cluster) {
  return drop_in_of(service_of(cluster) + ".service", "instead-of-patroni.conf");
}

// Expands %i and %I, because the new unit's instance name is the cluster's name, and the former unit's may differ.
std::string with_instance_of(const std::string& unit, const std::string& line) {
  const auto at = unit.find('@');
  const std::string instance = at == std::string::npos ? "" : unit.substr(at + 1, unit.rfind('.') - at - 1);
  std::string text;
  for (std::size_t i = 0; i < line.size(); ++i) {
    const std::string specifier = line[i] == '%' ? line.substr(i++, 2) : line.substr(i, 1);
    text += specifier == "%i" ? instance : specifier == "%I" ? boost::replace_all_copy(instance, "-", "/") : specifier;
  }
  return text;
}

// A condition on files that are removed with Patroni would keep the new unit from starting.
bool is_about_patroni(const PatroniUnit& unit, const std::string& line) {
  if (!line.starts_with("Condition") && !line.starts_with("Assert")) return false;
  return line.contains("/etc/patroni") || line.contains("bin/patroni") ||
         (!unit.source.path.empty() && with_instance_of(unit.name, line).ends_with(unit.source.path));
}

// Other units, such as one that mounts the data, may order themselves before or after Patroni's unit. The files of
// Patroni's unit do not show that.
Result<std::string> order_among_units(const PatroniUnit& unit) {
  return properties_of(unit.name, "After,Before").transform([](const std::vector<UnitProperties>& shown) {
    std::string lines;
    for (const UnitProperties& properties : shown) {
      for (const auto& [property, names] : properties) {
        std::istringstream words(names);
        for (std::string name; words >> name;) {
          if (name.ends_with(".service") && !name.starts_with("matriarch@"))
            lines += fmt::format("{}={}\n", property, name);
        }
      }
    }
    return lines;
  });
}

}  // namespace

std::string inherited_settings(const PatroniUnit& unit, std::string_view unit_files) {
  std::map<std::string, std::string> sections;
  std::istringstream lines{std::string(unit_files)};
  std::string section;
  bool is_ours = false;
  for (std::string line; std::getline(lines, line);) {
    boost::trim(line);
    if (line.starts_with("# /")) is_ours = line.substr(2) == unit.drop_in();
    if (line.empty() || line.starts_with('#') || line.starts_with(';')) continue;
    for (std::string more; line.ends_with('\\') && std::getline(lines, more);) {
      boost::trim(more);
      if (!more.starts_with('#') && !more.starts_with(';')) line.replace(line.size() - 1, 1, " " + more);
    }
    if (line.starts_with('['))
      section = line;
    else if (!is_ours && !is_about_patroni(unit, line) &&
             is_inherited(boost::trim_copy(line.substr(0, line.find('=')))))
      sections[section] += with_instance_of(unit.name, line) + "\n";
  }
  boost::replace_all(sections["[Service]"], "WorkingDirectory=/etc/patroni", "WorkingDirectory=-/etc/patroni");
  // These variables are now in the node's configuration file, and would override any later change to the file.
  if (const auto variables = settings::load(unit.source).consumed; !variables.empty())
    sections["[Service]"] += fmt::format("UnsetEnvironment={}\n", fmt::join(variables, " "));
  if (unit.says_master) sections["[Service]"] += "Environment=MATRIARCH_CALLBACK_PRIMARY=master\n";
  return fmt::format("# Written by `matriarch migrate finish` with the settings of {}.\n[Service]\n{}{}\n[Unit]\n{}",
                     unit.name, kWithoutOurRestrictions, sections["[Service]"], sections["[Unit]"]);
}

Result<std::string> inherited_settings(const PatroniUnit& unit) {
  auto files = output_of({"systemctl", "cat", "--", unit.name});
  if (!files) return files;
  return order_among_units(unit).transform(
      [&](const std::string& order) { return inherited_settings(unit, *files) + order; });
}

Result<TiedUnits> units_tied_to(const PatroniUnit& unit) {
  auto shown = properties_of(unit.name, "RequiredBy,RequisiteOf,BoundBy,ConsistsOf");
  if (!shown) return std::unexpected(shown.error());
  TiedUnits tied;
  for (const auto& properties : *shown) {
    for (const auto& [property, names] : properties) {
      std::istringstream words(names);
      tied.stop_with_it.insert(std::istream_iterator<std::string>(words), {});
    }
  }
  for (const char* ending : {".wants", ".requires"}) {
    for (const auto& link : sorted_entries(fmt::format("{}/{}{}", kOwnUnits, unit.name, ending)))
      tied.start_with_it.insert(link.filename());
  }
  return tied;
}

Result<void> switch_to_own_unit(const PatroniUnit& unit, const model::Settings& node,
                                const std::string& configuration) {
  const auto inherited = inherited_settings(unit);
  if (!inherited) return std::unexpected(inherited.error());
  const std::string service = service_of(node.scope), file = Files(node.scope).configuration;
  const auto started = set_inherited_drop_in(node.scope, *inherited)
                           .and_then([&] {
                             return write_for_system(conflict_of(node.scope),
                                                     fmt::format("[Unit]\nConflicts={0}\nAfter={0}\n", unit.name));
                           })
                           .and_then([&] { return fit_service(node.scope, node.postgresql.data_dir); })
                           .and_then([&] { return write_for_service(file, configuration); })
                           .and_then(reload_units)
                           .and_then([&] { return systemctl({"start", "--", service}); });
  if (started) return {};
  const auto undone = systemctl({"stop", "--", service}).and_then([&] {
    remove_drop_ins_of_node(node.scope);
    return remove(file).and_then([&] { return remove(conflict_of(node.scope)); }).and_then(reload_units).and_then([&] {
      return systemctl({"start", "--", unit.name});
    });
  });
  return std::unexpected(
      fmt::format("{} did not start ({}): see `journalctl -u {}`. {}", service, started.error(), service,
                  undone ? unit.name + " is running again" : "Could not restart " + unit.name + ": " + undone.error()));
}

// The order ensures that a reboot after any step starts one of the two units. The conflict is removed because, with it,
// starting Patroni's unit would stop the node.
Result<void> retire(const PatroniUnit& unit, const std::string& cluster) {
  const std::string never = fmt::format(
      "# Written by `matriarch migrate finish`: this node is now run by {}.\n[Unit]\nConditionPathExists=!{}\n",
      service_of(cluster), Files(cluster).configuration);
  const auto enabled = unit.is_enabled ? systemctl({"--quiet", "enable", "--", service_of(cluster)}) : Result<void>();
  return enabled.and_then([&] { return write_for_system(drop_in_of(unit.name, kRetiredDropIn), never); })
      .and_then([&] { return systemctl({"--quiet", "disable", "--", unit.name}); })
      .and_then([&] { return remove(conflict_of(cluster)); })
      .and_then([&] { return remove_drop_in(unit); });
}

}  // namespace matriarch::host
