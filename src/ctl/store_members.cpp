#include "ctl/store_members.hpp"

#include <fmt/format.h>

namespace matriarch::ctl {

std::string store_advice(const std::optional<StoreMembers>& members, std::string_view program) {
  if (!members) return {};
  std::string text = describe(*members) + "\n";
  if (members->answered) text += fmt::format("Start the members that do not answer; who they are: {} store status\n", program);
  return text;
}

std::string said_plainly(const model::Settings& settings, std::string what) {
  if (!settings.uses_embedded_store()) return what;
  const auto has = [&](std::string_view part) { return what.find(part) != std::string::npos; };
  if (has("Connection refused")) return what + "; the service of this node does not run: see systemctl status 'matriarch*'";
  const bool range_timed_out = has("/kv/range") && has("timed out");
  if (!has("etcdserver: no leader") && !range_timed_out && !has("DCS is not accessible")) return what;
  return "the embedded store has no majority (see matriarch store status)";
}

}  // namespace matriarch::ctl
