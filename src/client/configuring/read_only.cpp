#include "client/configuring/read_only.hpp"

#include <fmt/format.h>

#include "client/configuring/config_write.hpp"
#include "model/json_fields.hpp"
#include "settings/dynamic.hpp"

namespace matriarch::client {

std::map<model::MemberName, model::Milliseconds> read_only_members(const model::Cluster& cluster) {
  const auto accepted = settings::accept_dynamic(cluster.configuration(), settings::TimingLimits::kPatroni);
  return accepted ? accepted->settings.read_only : std::map<model::MemberName, model::Milliseconds>();
}

bool has_taken_read_only(const model::Member& member) {
  return model::flag_at(member.tags.custom, "read_only") && member.tags.nofailover() && member.tags.nosync();
}

void write_read_only(Client& client, const std::string& cluster_name, const model::Cluster& cluster,
                     const model::MemberName& name, std::optional<model::Milliseconds> longest_report) {
  boost::json::object document = cluster.configuration();
  boost::json::object& ours = model::make_section(document, "matriarch");
  boost::json::object& members = model::make_section(ours, "read_only");
  if (longest_report)
    members[name.text] = fmt::format("{}s", std::chrono::ceil<std::chrono::seconds>(*longest_report).count());
  else
    members.erase(name.text);
  if (members.empty()) ours.erase("read_only");
  if (ours.empty()) document.erase("matriarch");
  write_configuration(client, cluster_name, cluster, document);
}

}  // namespace matriarch::client
