#include "routers/admitted_clients.hpp"

#include <algorithm>

#include "host/addresses.hpp"
#include "model/json_fields.hpp"
#include "model/json_text.hpp"

namespace matriarch::routers {
namespace {

std::vector<model::Network> networks_in(const auto& texts) {
  std::vector<model::Network> networks;
  for (const std::string& text : texts) {
    if (const auto network = model::parse_network(text)) networks.push_back(*network);
  }
  return networks;
}

}  // namespace

AdmittedClients::AdmittedClients(Client& client, const std::optional<std::string>& memory,
                                 std::vector<model::Network> named, bool only_own_host)
    : addresses_(client, std::chrono::seconds(10)), named_(std::move(named)), only_own_host_(only_own_host) {
  const std::string kept = memory ? memory_.emplace(*memory, 0600).text() : "";
  knows_lines_ = !kept.empty();
  lines_ = model::field_at<model::HbaLines>(model::read_json_object(kept), "lines");
}

model::Result<void> AdmittedClients::take(const model::HbaLines& lines) {
  if (lines != lines_) due_ = {};
  lines_ = lines;
  knows_lines_ = true;
  if (!memory_) return {};
  return memory_->update(model::write_json(boost::json::object{{"lines", boost::json::value_from(lines)}}));
}

const model::Admission& AdmittedClients::now(const RoutedCluster& cluster) {
  if (std::chrono::steady_clock::now() < due_) return admission_;
  due_ = std::chrono::steady_clock::now() + std::chrono::seconds(2);
  const auto rules = model::parse_hba(only_own_host_ ? model::HbaLines() : lines_);
  std::vector<std::string> own = host::own_addresses();
  own.insert(own.begin(), {"127.0.0.0/8", "::1"});
  model::Surroundings surroundings{.own = networks_in(own), .named = named_};
  for (const auto& [name, addresses] : addresses_.all_of(model::host_names_in(rules)))
    surroundings.addresses[name] = networks_in(addresses);

  // Of the server's own addresses and networks, this host knows only those that it shares or connects to.
  std::set<std::string> servers;
  for (const RoutedMember& member : cluster.members) servers.insert(member.postgres.host);
  if (std::ranges::none_of(rules, model::has_unknown_addresses)) servers.clear();
  auto &same_host = surroundings.addresses["samehost"], &same_net = surroundings.addresses["samenet"];
  for (const auto& [name, addresses] : addresses_.all_of(servers))
    std::ranges::copy(networks_in(addresses), std::back_inserter(same_host));
  same_net = same_host;
  for (const model::Network& network : networks_in(host::own_networks())) {
    if (std::ranges::any_of(same_host, [&](const model::Network& server) { return server.starts_with(network); }))
      same_net.push_back(network);
  }
  return admission_ = model::admission_by(rules, surroundings);
}

}  // namespace matriarch::routers
