#include "postgres/formats/member_names.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "postgres/formats/text.hpp"

namespace matriarch::postgres {

std::string reserved_names(const model::Cluster& cluster, const std::string& before) {
  std::set<std::string> names;
  for (const auto& [name, member] : cluster.members) {
    if (member.notes.streams_as_member && !model::why_never_synchronous(name)) names.insert(name.text);
  }
  for (const std::string_view text : split(before, ',')) {
    const model::MemberName name{std::string(text)};
    const bool is_listed = cluster.roster.entries.contains(name) && !cluster.roster.has_removed(name);
    const model::Member* member = cluster.find(name);
    // How a member streams is known only while its server runs.
    const bool is_away = member == nullptr ? is_listed || cluster.sync.is_voter(name) : !member->is_running();
    if (is_away) names.insert(name.text);
  }
  return fmt::format("{}", fmt::join(names, ","));
}

bool releases_a_name(const std::string& before, const std::string& after) {
  const auto kept = split(after, ',');
  return std::ranges::any_of(
      split(before, ','), [&](std::string_view name) { return !name.empty() && !std::ranges::contains(kept, name); });
}

}  // namespace matriarch::postgres
