// Checks of what all members share, or ought to share.
#include <fmt/format.h>

#include <algorithm>

#include "checks/rows/rows.hpp"
#include "settings/locked_commands.hpp"

namespace matriarch::checks {
namespace {

const Step kEditConfig = Step::incomplete("{matriarch} edit-config {cluster}");
constexpr const char* kOnceInstalled = "once that version is installed everywhere";

// Nodes that have seen the previous document keep it in force; a new node uses the defaults.
Findings configuration_refused(const Look& look) {
  const auto accepted = accepted_configuration(look.facts);
  if (accepted) return {};
  return {{.text = "the dynamic configuration is invalid, so an earlier version is in force: " +
                   settings::to_sentence(accepted.error().front())}};
}

Findings configuration_doubtful(const Look& look) {
  const auto accepted = accepted_configuration(look.facts);
  if (!accepted || accepted->fallbacks.empty()) return {};
  return {{.text = "in the dynamic configuration, " + settings::to_sentence(accepted->fallbacks.front())}};
}

// This is worth a warning because an archive_command that is ignored archives nothing.
Findings commands_ignored(const Look& look) {
  Findings findings;
  if (std::ranges::none_of(look.facts.members, [](const MemberFacts& member) { return member.live.locks_commands; }))
    return findings;
  for (const auto& complaint : settings::refuse_commands({}, look.facts.configuration()))
    findings.push_back({.text = settings::to_sentence(complaint)});
  return findings;
}

// "n1 A, n2 B"; empty if all members that report a value report the same one.
std::string differing(const Look& look, std::string (*value_of)(const Answered&)) {
  std::set<std::string> values;
  std::vector<std::string> told;
  for (const MemberFacts& member : look.facts.members) {
    const std::string value = value_of(member.live);
    if (value.empty()) continue;
    values.insert(value);
    told.push_back(fmt::format("{} {}", member.name, value));
  }
  return values.size() > 1 ? fmt::format("{}", fmt::join(told, ", ")) : "";
}

Findings systems_differ(const Look& look) {
  const std::string which = differing(look, [](const Answered& live) { return live.system_id; });
  return finding_if(!which.empty(), "members belong to different clusters (system identifiers differ): " + which);
}

std::string version_text(std::int64_t version) {
  return version == 0 ? std::string() : fmt::format("{}.{}", version / 10000, version % 10000);
}

Findings versions_differ(const Look& look) {
  const std::string which = differing(look, [](const Answered& live) { return version_text(live.server_version); });
  if (which.empty()) return {};
  std::set<std::int64_t> versions;
  for (const MemberFacts& member : look.facts.members) versions.insert(member.live.server_version);
  versions.erase(0);
  const std::int64_t oldest = *versions.begin(), newest = *versions.rbegin();
  const Step step =
      oldest / 10000 == newest / 10000
          ? Step::command("{matriarch} upgrade-minor {cluster} --to " + version_text(newest), kOnceInstalled)
          : Step{"run the primary's major version on all members",
                 "see postgresql.bin_dir in their configuration files"};
  return {{.text = "members run different versions of PostgreSQL: " + which, .next = Steps{step}}};
}

Findings agents_differ(const Look& look) {
  const std::string which = differing(look, [](const Answered& live) {
    return !live.there ? "" : live.is_matriarch ? live.own_version : "Patroni " + live.version;
  });
  return finding_if(!which.empty(), "members run different versions of Matriarch: " + which);
}

}  // namespace

std::vector<Check> configuration_rows() {
  return {
      {"system_identifiers_differ",
       Verdict::kRisk,
       "each server's system identifier",
       "Members have data directories from different clusters.",
       {"stop the member with the wrong data, and correct its postgresql.data_dir or move that directory aside; do not "
        "change its scope, or it becomes a second primary"},
       among_members(systems_differ)},
      {"configuration_refused", Verdict::kRisk, "the dynamic configuration",
       "The dynamic configuration is invalid, and no member applies it.", kEditConfig,
       with_store(configuration_refused)},
      {"configuration_doubtful", Verdict::kWarn, "the dynamic configuration",
       "A value in the dynamic configuration is invalid, so its default is used.", kEditConfig,
       with_store(configuration_doubtful)},
      {"command_ignored", Verdict::kWarn, "commands in the dynamic configuration",
       "A command in the dynamic configuration is ignored because of matriarch.lock_commands.", kEditConfig,
       with_store(commands_ignored)},
      {"mixed_versions", Verdict::kWarn, "each server's PostgreSQL version",
       "Members run different versions of PostgreSQL.",
       Step::incomplete("{matriarch} upgrade-minor {cluster} --to VERSION", kOnceInstalled),
       among_members(versions_differ)},
      {"mixed_agents",
       Verdict::kWarn,
       "each agent's version",
       "Members run different versions of Matriarch, or some run Patroni.",
       {"install the same version on every member", "/usr/share/doc/matriarch/upgrading.md"},
       among_members(agents_differ),
       Depth::kDoctor},
  };
}

}  // namespace matriarch::checks
