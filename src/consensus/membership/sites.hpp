// The site of each member of the store. It is kept in an ordinary key, because a witness has no member key.
#pragma once

#include "consensus/machine/machine.hpp"

namespace matriarch::consensus::membership {

// Outside of every cluster's prefix, which begins with a slash.
inline std::string site_key(const std::string& member) {
  return "matriarch/sites/" + member;
}

// Empty if the member has no site.
inline std::string site_of(const machine::Machine& machine, std::uint64_t raft_id) {
  const auto node = machine.nodes().find(raft_id);
  const auto key = node == machine.nodes().end() ? nullptr : machine.find(site_key(node->second.name));
  return key ? key->value : std::string();
}

}  // namespace matriarch::consensus::membership
