#include "setup/migration/preparation.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <filesystem>

#include "client/facts.hpp"
#include "host/node_service.hpp"
#include "host/own_unit.hpp"
#include "host/systemd.hpp"

namespace matriarch::setup {
namespace {

using checks::Software;
using host::PatroniUnit;

Remarks review_for_patroni(Client& client, const PatroniUnit& unit) {
  client.load(unit.source);
  if (unit.runs == PatroniUnit::Runs::kPatroni) return {};
  const Facts facts = client::gather(client, client.cluster_name(std::nullopt), kProbe);
  Remarks remarks = review_way_back(unit, facts);
  const bool serves = unit.runs == PatroniUnit::Runs::kMatriarch && facts.store_answered();
  if (std::string why = serves ? checks::why_cannot_move(facts, client.settings().name.text) : ""; !why.empty())
    remarks.push_back({"cluster", Remark::Weight::kObstacle, std::move(why)});
  return remarks;
}

// Returns Patroni's unit if it is still involved in this host's node. Loads the node's configuration.
std::pair<PatroniUnit, Remarks> review_for_own_unit(Client& client, const std::optional<std::string>& wanted) {
  const auto file = host::existing_node();
  const bool is_retired = file && host::migrated_units().empty();
  const PatroniUnit unit = is_retired ? PatroniUnit() : enter_unit(wanted);
  if (file && unit.runs == PatroniUnit::Runs::kNothing) {
    client.load(*file);
    if (host::is_active(host::service_of(client.settings().scope))) return {unit, {}};
    throw Failure{fmt::format("this host has {}, but its node is not running. Run: systemctl start {}", *file,
                              host::service_of(client.settings().scope))};
  }
  client.load(unit.source);
  return {unit, review_finish(client, unit, client::gather(client, client.cluster_name(std::nullopt), kProbe))};
}

}  // namespace

PatroniUnit enter_unit(const std::optional<std::string>& wanted) {
  std::vector<PatroniUnit> units = must(host::patroni_units());
  std::vector<std::string> names;
  std::ranges::transform(units, std::back_inserter(names), &PatroniUnit::name);
  if (wanted)
    std::erase_if(units, [&](const auto& unit) { return unit.name != *wanted && unit.name != *wanted + ".service"; });
  if (const auto file = names.empty() ? host::existing_node() : std::nullopt)
    throw Failure{
        fmt::format("this host's node runs in Matriarch's own unit, with {}. To roll back to Patroni, see "
                    "/usr/share/doc/matriarch/migrating-from-patroni.md",
                    *file)};
  if (names.empty())
    throw Failure{
        "no systemd unit is running Patroni on this host. Start Patroni, or see "
        "/usr/share/doc/matriarch/reference/manual-migration.md"};
  if (units.size() != 1)
    throw Failure{fmt::format("specify one of these units with --unit: {}", fmt::join(names, ", "))};
  const PatroniUnit& unit = units.front();
  if (unit.runs == PatroniUnit::Runs::kMatriarch && !unit.has_drop_in)
    throw Failure{unit.name +
                  " runs Matriarch, but was not set up by `migrate move`: see "
                  "/usr/share/doc/matriarch/reference/manual-migration.md"};
  if (!unit.directory.empty()) std::filesystem::current_path(unit.directory);
  return unit;
}

bool has_obstacle(const Remarks& remarks) {
  return std::ranges::count(remarks, Remark::Weight::kObstacle, &Remark::weight) > 0;
}

std::pair<Remarks, std::optional<Facts>> review_for_matriarch(Client& client, const LocalServers& servers,
                                                              const PatroniUnit& unit) {
  Remarks remarks = review_unit(unit);
  if (has_obstacle(remarks)) return {remarks, std::nullopt};
  client.load(unit.source);
  Facts facts = client::gather(client, client.cluster_name(std::nullopt), kProbe);
  std::ranges::move(review_move(client, servers, unit, facts), std::back_inserter(remarks));
  const bool is_left = !has_obstacle(remarks) && unit.runs == PatroniUnit::Runs::kPatroni;
  if (std::string why = is_left ? checks::why_cannot_move(facts, client.settings().name.text) : ""; !why.empty())
    remarks.push_back({"cluster", Remark::Weight::kObstacle, std::move(why)});
  return {remarks, facts};
}

std::pair<host::PatroniUnit, Remarks> prepare_migration(Client& client, const LocalServers& servers,
                                                        checks::Software to, const std::optional<std::string>& wanted) {
  PatroniUnit unit = to == Software::kInOwnUnit ? PatroniUnit() : enter_unit(wanted);
  Remarks remarks;
  if (to == Software::kInOwnUnit)
    std::tie(unit, remarks) = review_for_own_unit(client, wanted);
  else if (to == Software::kPatroni)
    remarks = review_for_patroni(client, unit);
  else if (unit.runs == PatroniUnit::Runs::kMatriarch)
    client.load(unit.source);
  else
    remarks = review_for_matriarch(client, servers, unit).first;
  return {unit, remarks};
}

}  // namespace matriarch::setup
