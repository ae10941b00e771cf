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

}  // namespace matriarch::checks
