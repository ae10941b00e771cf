// Logical slots that a change of primary would lose, and the commands that keep them.
#pragma once

#include "ctl/facts.hpp"

namespace matriarch::ctl {

// A logical slot in use on the primary that the next one would not have.
struct UnkeptSlot {
  std::string name, says;
  std::string remedy;  // the command that keeps it, without the program
};

// Pure. Not the permanent ones that a standby has yet to copy: its member key tells of those.
std::vector<UnkeptSlot> find_unkept_slots(const Facts& facts);

// Before a change of primary. Returns their names.
boost::json::array warn_of_unkept_slots(Context& context, const Facts& facts);

// One question to the leader, so that a cluster without any need not wait for the answers of all members.
bool leader_has_logical_slots(Context& context, const model::Cluster& cluster);

}  // namespace matriarch::ctl
