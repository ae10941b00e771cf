// What would be different after a failover: the members' inventories, compared (docs/reference/readiness-checks.md).
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "checks/rows/rows.hpp"

namespace matriarch::checks {
namespace {

using model::Inventory;
using ValueByMember = std::map<std::string, std::string>;

// "4MB on n1, n2; 8MB on n3"; empty if all have the same.
std::string who_has_what(const ValueByMember& values) {
  std::map<std::string, std::vector<std::string>> members;
  for (const auto& [member, value] : values) members[value].push_back(member);
  std::string text;
  for (const auto& [value, names] : members)
    text += fmt::format("{}{} on {}", text.empty() ? "" : "; ", value, fmt::join(names, ", "));
  return members.size() > 1 ? text : "";
}

// The members that can be promoted and report this part of their inventory. A member that is never promoted may differ
// on purpose.
template <typename Part>
std::vector<const MemberFacts*> possible_leaders(const Look& look, Part Inventory::* part) {
  std::vector<const MemberFacts*> members;
  for (const MemberFacts& member : look.facts.members) {
    if (member.live.inventory.*part && (look.facts.leads(member) || !member.stored.tags.nofailover()))
      members.push_back(&member);
  }
  return members;
}

std::optional<Finding> difference_in(const std::string& name, const std::vector<const MemberFacts*>& members) {
  ValueByMember values;
  std::vector<std::string> altered_on;
  Steps resets;
  bool is_local = false;
  for (const MemberFacts* member : members) {
    const model::ComparedSettings& told = *member->live.inventory.settings;
    const model::ComparedSetting setting = told.contains(name) ? told.at(name) : model::ComparedSetting();
    values[member->name] = setting.value.empty() ? "the default" : setting.value;
    is_local = is_local || setting.local;
    if (!setting.altered) continue;
    altered_on.push_back(member->name);
    resets.push_back(Step::sql(fmt::format("ALTER SYSTEM RESET {}; SELECT pg_reload_conf()", name),
                               "to keep the value, first set it for all members with edit-config")
                         .on(member->name));
  }
  const std::string which = who_has_what(values);
  if (which.empty() || (is_local && altered_on.empty())) return std::nullopt;
  const std::string text = fmt::format("a failover would change {}: it is {}", name, which);
  if (altered_on.empty()) return Finding{.text = text};
  return Finding{.text = fmt::format("{} (ALTER SYSTEM on {})", text, fmt::join(altered_on, ", ")), .next = resets};
}

Findings settings_differ(const Look& look) {
  const auto members = possible_leaders(look, &Inventory::settings);
  std::set<std::string> names;
  for (const MemberFacts* member : members) {
    for (const auto& setting : *member->live.inventory.settings) names.insert(setting.first);
  }
  Findings findings;
  for (const std::string& name : names) {
    if (auto found = difference_in(name, members)) findings.push_back(std::move(*found));
  }
  return findings;
}

// Members that are never promoted count too: commands and failsafe rounds authenticate at all members.
Findings api_logins_differ(const Look& look) {
  ValueByMember logins;
  for (const MemberFacts& member : look.facts.members) {
    const auto& told = member.live.inventory.settings;
    if (told && told->contains("restapi.authentication"))
      logins[member.name] = told->at("restapi.authentication").value;
  }
  const std::string which = who_has_what(logins);
  return finding_if(!which.empty(), "members have different REST API credentials: " + which);
}

Findings things_differ(const Look& look, std::optional<Inventory::Versions> Inventory::* part, std::string_view what) {
  std::map<std::pair<std::string, std::string>, ValueByMember> things;
  for (const MemberFacts& member : look.facts.members) {
    const Inventory& told = member.live.inventory;
    // Libraries have no version, so their sizes are compared, among servers of the same build.
    const std::string group = part == &Inventory::libraries ? told.build.value_or("") : "";
    for (const auto& [name, version] : (told.*part).value_or(Inventory::Versions()))
      things[{name, group}][member.name] = version;
  }
  Findings findings;
  for (const auto& [thing, values] : things) {
    if (const std::string which = who_has_what(values); !which.empty())
      findings.push_back({.text = fmt::format("{} {} differs: {}", what, thing.first, which)});
  }
  return findings;
}

Findings libraries_differ(const Look& look) {
  Findings findings = things_differ(look, &Inventory::extensions, "the available version of extension");
  return findings.empty() ? things_differ(look, &Inventory::libraries, "library") : findings;
}

Findings collations_differ(const Look& look) {
  return things_differ(look, &Inventory::collations, "the version of collation");
}

// Only a missing address counts, and not a different one: members in different networks have different addresses.
Findings virtual_ip_not_everywhere(const Look& look) {
  const auto members = possible_leaders(look, &Inventory::virtual_ip);
  Findings findings;
  for (const MemberFacts* member : members) {
    if (!member->live.inventory.virtual_ip->empty()) continue;
    findings.push_back(
        {.member = member->name,
         .text = "has no virtual IP configured, although other members have one",
         .next = Steps{
             Step::incomplete("{matriarch} route vip ADDRESS", "/usr/share/doc/matriarch/connecting.md").on_member()}});
  }
  return findings.size() < members.size() ? findings : Findings{};
}

// The findings of the probe of this name, which also reports the members that could not run it, followed by those of
// `compare`.
Find by_probe_and(std::string name, Findings (*compare)(const Look&)) {
  return [probe = by_probe(std::move(name)), compare](const Look& look) {
    Findings findings = probe(look);
    std::ranges::move(compare(look), std::back_inserter(findings));
    return findings;
  };
}

}  // namespace

std::vector<Check> difference_rows() {
  return {
      {"virtual_ip", Verdict::kRisk, "each host's addresses, with matriarch.vip",
       "The virtual IP is missing on the primary, is set on another member, or would not move in a failover.",
       Step{"restart the service",
            "a reload does not set the address, but `matriarch reload` reports what a restart would lack"}
           .on_member(),
       by_probe_and("virtual_ip", virtual_ip_not_everywhere)},
      {"collation_version",
       Verdict::kRisk,
       "the collations that the databases use",
       "A host's collation version differs from the one that the indexes were built with.",
       {"install the same C library and ICU versions on all members", "run REINDEX if the primary's version changes"},
       by_probe_and("collation_version", collations_differ)},
      {"api_logins_differ",
       Verdict::kWarn,
       "a fingerprint of each member's restapi.authentication",
       "Members have different REST API credentials, so they reject requests from each other and from commands.",
       {"set the same restapi.authentication in every node's configuration file", "then {reload each}"},
       among_members(api_logins_differ)},
      {"settings_differ", Verdict::kWarn, "the configuration files of members that can be promoted",
       "A failover would change a setting.",
       Step::incomplete("{matriarch} edit-config {cluster}",
                        "set it there for all members, remove it from the nodes' configuration files, and reload"),
       by_probe_and("settings_differ", settings_differ)},
      {"libraries_differ",
       Verdict::kWarn,
       "the extensions and libraries in use",
       "Members have different versions of an extension or library.",
       {"install the same version of that package on every member"},
       by_probe_and("libraries_differ", libraries_differ)},
  };
}

}  // namespace matriarch::checks
