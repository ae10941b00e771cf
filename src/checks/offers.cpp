#include "checks/offers.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <span>

#include "model/derived_parameters.hpp"
#include "model/server_log.hpp"
#include "model/shell_word.hpp"

namespace matriarch::checks {
namespace {

// The sizes that initdb chose would override the derived ones.
std::string without_sizes_of_initdb(const model::DynamicSettings& dynamic) {
  std::string options;
  for (const std::string& name : model::sizes_of_initdb_in(dynamic.document))
    options += fmt::format(" -p {}=null", name);
  return options;
}

// Parameters that the configuration already sets are left alone.
std::string options_for(std::span<const model::UsualParameter> parameters, const model::DynamicSettings& dynamic,
                        std::int64_t server_version) {
  std::string options;
  for (const auto& [name, value, from_major_version] : parameters) {
    if (server_version / 10000 >= from_major_version &&
        !dynamic.has_setting(std::string("postgresql.parameters.") + name))
      options += " -p " + model::shell_word(fmt::format("{}={}", name, value));
  }
  return options;
}

// A user who has chosen where the log goes keeps that choice, and so do the Pods of the chart.
bool may_log_into_files(const model::DynamicSettings& dynamic) {
  return std::ranges::none_of(
      std::array{"matriarch.server_log_size", "matriarch.values", "postgresql.parameters.logging_collector",
                 "postgresql.parameters.log_destination"},
      [&](const char* key) { return dynamic.has_setting(key); });
}

}  // namespace

std::vector<Offer> offers_for(const Facts& facts, std::string_view program) {
  const auto is_ours = [](const MemberFacts& member) { return member.live.is_matriarch; };
  if (!facts.store_answered() || facts.leader() == nullptr || !std::ranges::all_of(facts.members, is_ours)) return {};
  const model::DynamicSettings dynamic = dynamic_of(facts);
  const bool can_be_synchronous =
      facts.members.size() > 1 && !dynamic.standby_cluster && facts.leader()->live.server_version >= 130000;
  const std::string edit =
      fmt::format("{} edit-config{}", program, dynamic.synchronous() ? "" : " -s synchronous_mode=true");

  std::vector<Offer> offers;
  if (can_be_synchronous && !dynamic.has_setting("matriarch.failover.takeover"))
    offers.push_back({"takeover",
                      "fast failover: a new primary in about a second, with no acknowledged commit lost "
                      "(/usr/share/doc/matriarch/fast-failover.md)",
                      edit + " -s matriarch.failover.takeover=true"});
  if (can_be_synchronous && !dynamic.has_setting("matriarch.protect_commits"))
    offers.push_back({"protected_commits",
                      "a cancelled commit is never acknowledged before a standby has it "
                      "(/usr/share/doc/matriarch/logical-replication.md)",
                      fmt::format("{} -s matriarch.protect_commits=true && {} rolling-restart", edit, program)});
  if (!dynamic.has_setting("matriarch.derive_parameters"))
    offers.push_back({"derived_parameters",
                      "memory, WAL and worker settings sized for each host; your own settings take precedence "
                      "(/usr/share/doc/matriarch/reference/sizing.md)",
                      fmt::format("{0} edit-config -s matriarch.derive_parameters=true{1} && {0} rolling-restart",
                                  program, without_sizes_of_initdb(dynamic))});
  if (facts.members.size() > 1 && !dynamic.has_setting("matriarch.warm_cache"))
    offers.push_back({"warm_cache",
                      "standbys cache the primary's working set, so that a new primary starts with a warm cache "
                      "(/usr/share/doc/matriarch/failover-time.md)",
                      fmt::format("{} edit-config -s matriarch.warm_cache=true", program)});
  const std::int64_t version = facts.leader()->live.server_version;
  if (may_log_into_files(dynamic))
    offers.push_back(
        {"log_files",
         "PostgreSQL's log in rotated files, with lock waits and slow statements (/usr/share/doc/matriarch/logs.md)",
         fmt::format("{0} edit-config -s matriarch.server_log_size={1}{2} && {0} rolling-restart", program,
                     model::kUsualServerLogSize, options_for(model::kLogParameters, dynamic, version))});
  if (!dynamic.has_setting("matriarch.dead_client_after"))
    offers.push_back(
        {"dead_clients",
         "the transaction of a dead client is rolled back within a minute (/usr/share/doc/matriarch/connecting.md)",
         fmt::format("{} edit-config -s matriarch.dead_client_after={}{}", program, model::kUsualDeadClientAfter,
                     options_for(model::kDeadClientParameters, dynamic, version))});
  if (facts.members.size() >= 3 && !facts.store_members && facts.store_kind != "embedded" &&
      facts.store_kind != "kubernetes")
    offers.push_back(
        {"embedded_store",
         "the embedded store, so that you need no external one (/usr/share/doc/matriarch/consensus-store.md)",
         fmt::format("{} store move --to embedded", program), true});
  if (dynamic.backup.stanza.empty() && !facts.lacks_records)
    offers.push_back(
        {"backups",
         "scheduled backups, and point-in-time recovery with one command (/usr/share/doc/matriarch/backups.md)",
         fmt::format("{} backup setup --repo PLACE", program), true});
  return offers;
}

}  // namespace matriarch::checks
