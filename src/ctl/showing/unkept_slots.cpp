#include "ctl/showing/unkept_slots.hpp"

#include <fmt/format.h>

#include "checks/consumers.hpp"
#include "model/json_fields.hpp"

namespace matriarch::ctl {

boost::json::array warn_of_unkept_slots(Context& context, const Facts& facts) {
  std::ostream& to = context.strict() ? context.progress() : context.streams().err;  // patronictl's output stays
  boost::json::array names;
  for (const auto& slot : find_unkept_slots(facts)) {
    to << fmt::format("Warning: {}. To keep it (each standby restarts once), first run:\n  {} {}\n", slot.says,
                      context.invocation(), slot.remedy);
    names.emplace_back(slot.name);
  }
  return names;
}

bool leader_has_logical_slots(Context& context, const model::Cluster& cluster) {
  const auto* leader = cluster.leader_member();
  if (!leader || !leader->runs_matriarch()) return false;
  const auto answer = context.call({.api_url = leader->api_url, .endpoint = "matriarch/status", .timeout = kProbe});
  return !model::array_at(model::object_at(object_in(answer), "postgres"), "logical_slots").empty();
}

}  // namespace matriarch::ctl
