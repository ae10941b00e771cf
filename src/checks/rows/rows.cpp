#include "checks/rows/rows.hpp"

#include <algorithm>
#include <array>

namespace matriarch::checks {
namespace {

constexpr std::array kParts{
    primary_rows,        // is there a member that accepts writes?
    other_site_rows,     // or is the primary at the other site?
    write_rows,          // does the primary commit?
    member_rows,         // is any member lost?
    store_rows,          // does the store allow a failover?
    configuration_rows,  // what all members share
    server_rows,         // each member on its own
    replication_rows,    // each standby
    harm_rows,           // persistent alerts
    rehearsal_rows,      // what the next failover would need
    difference_rows,     // and what it would change
    router_rows,         // do clients reach the primary?
    failover_rows,       // what all this means for a failover
    site_rows,           // what the loss of a site would mean
    operation_rows,      // backups, restores and upgrades
    host_rows,           // are the hosts ready for production?
};

}  // namespace

const std::vector<Check>& all_checks() {
  static const std::vector<Check> table = [] {
    std::vector<Check> rows;
    for (const auto part : kParts) {
      for (Check& row : part()) rows.push_back(std::move(row));
    }
    return rows;
  }();
  return table;
}

Step mend_the_setting() {
  return Step::incomplete(
      "{matriarch} edit-config {cluster}",
      "fix the reported setting before any restart; if it is in the node's configuration file, edit that and reload");
}

Step step_to_admit_agent(const Look& look, const MemberFacts& member) {
  if (!member.live.has(model::TroubleKind::kNoDatabase)) return mend_the_setting();
  const MemberFacts* leader = look.facts.leader();
  return Step{"connect to template1 on the primary, and run CREATE DATABASE postgres",
              "or the database named by postgresql.database; without it no member can be promoted"}
      .on(leader != nullptr ? leader->name : "");
}

Step choose_one_half() {
  return {
      "choose the half whose data you want to keep; keep clients away from the other half, and stop its services and "
      "servers",
      "to rejoin its nodes, see /usr/share/doc/matriarch/consensus-store.md, \"Recovering from a permanent loss of "
      "quorum\""};
}

std::optional<Steps> steps_for_a_new_copy(const MemberFacts& member) {
  if (member.live.has(model::TroubleKind::kForked) && !member.live.needs_copy && !member.live.lacks_wal)
    return Steps{Step::command(
        "{matriarch} reinit {cluster} {member}",
        "if it is not rewound within a minute; deletes the member's data, so first save what only this member has")};
  if (!member.live.lacks_wal && !member.live.needs_copy) return std::nullopt;
  return Steps{Step::command("{matriarch} reinit {cluster} {member}",
                             member.live.lacks_wal ? "the leader has already removed WAL that this member needs"
                                                   : "its timeline has diverged, and pg_rewind cannot repair it")};
}

std::optional<Steps> steps_if_all_data_is_lost(const Look& look) {
  const Facts& facts = look.facts;
  const auto has_none = [](const MemberFacts& member) {
    return member.stored.role == "uninitialized" || member.live.has(model::TroubleKind::kFilesUnusable);
  };
  if (look.dynamic.backup.stanza.empty() || !facts.lost.empty() || !facts.held.empty() || facts.members.empty() ||
      !std::ranges::all_of(facts.members, has_none))
    return std::nullopt;
  return Steps{{"no member can use its data directory: check the disks, and the directories' owner and permissions"},
               Step::command("{matriarch} restore --to-end", "if the data is lost, and once no server is running")};
}

}  // namespace matriarch::checks
