// A member that a restore or an upgrade holds publishes that in its key. It takes no part in the cluster, so the rules
// do not see that key.
#pragma once

#include <algorithm>
#include <memory>

#include "model/cluster.hpp"

namespace matriarch::model {

inline constexpr std::string_view kHeld = "held";  // the member's state

inline bool is_held(const Member& member) {
  return member.state == kHeld;
}

inline std::shared_ptr<const Cluster> without_held_members(std::shared_ptr<const Cluster> view) {
  const auto held = [](const auto& entry) { return is_held(entry.second); };
  if (!view || std::ranges::none_of(view->members, held)) return view;
  auto others = std::make_shared<Cluster>(*view);
  std::erase_if(others->members, held);
  return others;
}

}  // namespace matriarch::model
