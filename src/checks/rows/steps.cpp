#include "checks/rows/steps.hpp"

namespace matriarch::checks {

Step mend_the_setting() {
  return {"{matriarch} edit-config {cluster}",
          "or the node's file and reload: mend the reason above before any restart"};
}

Step choose_one_half() {
  return {"choose the half whose data count, keep clients away from the other, and stop its services and servers",
          "/usr/share/doc/matriarch/stores.md, \"The majority is lost for good\", says how its nodes join again"};
}

std::optional<Steps> steps_for_a_new_copy(const MemberFacts& member) {
  if (!member.live.lacks_wal && !member.live.needs_copy) return std::nullopt;
  return Steps{{"{matriarch} reinit {cluster} {member}",
                member.live.lacks_wal ? "its leader has removed the WAL that it needs"
                                      : "its data went another way, and pg_rewind cannot repair it"}};
}

std::optional<Steps> steps_if_all_data_is_lost(const Look& look) {
  const Facts& facts = look.facts;
  const auto has_none = [](const MemberFacts& member) {
    return member.stored.role == "uninitialized" || member.live.disk_trouble.starts_with("PostgreSQL cannot use");
  };
  if (look.dynamic.backup.stanza.empty() || !facts.lost.empty() || !facts.held.empty() || facts.members.empty() ||
      !std::ranges::all_of(facts.members, has_none))
    return std::nullopt;
  return Steps{
      {"no member can use its data directory: look at its disk, owner and rights"},
      {"{matriarch} restore --to TIME", "if the data is gone, once no server runs; `backup list` tells the last time"}};
}

}  // namespace matriarch::checks
