#include "routers/addresses.hpp"

#include <algorithm>

#include "host/addresses.hpp"
#include "system/source_address.hpp"

namespace matriarch::routers {

Addresses::Addresses(Client& client, model::Milliseconds period, const ByName& known)
    : client_(client), period_(period), resolver_(client.io()) {
  for (const auto& [host, address] : known)
    names_[host] = std::make_shared<Name>(Name{.chosen = address, .was_answered = true});
}

void Addresses::look_up(const std::set<std::string>& hosts) {
  using Results = boost::asio::ip::tcp::resolver::results_type;
  std::vector<std::shared_ptr<Name>> awaited;
  for (const std::string& host : hosts) {
    const auto name = names_.try_emplace(host, std::make_shared<Name>()).first->second;
    if (name->is_asked || std::chrono::steady_clock::now() < name->due) continue;
    if (!name->was_answered) awaited.push_back(name);
    name->is_asked = true;
    resolver_.async_resolve(host, "", [name, period = period_](boost::system::error_code failed, const Results& found) {
      if (!failed && !found.empty()) {
        name->all.clear();
        for (const auto& one : found) name->all.insert(one.endpoint().address().to_string());
        // If there are several addresses, keep the current one, because each change reloads HAProxy.
        if (!name->all.contains(name->chosen)) name->chosen = found.begin()->endpoint().address().to_string();
      }
      name->is_asked = false;
      name->was_answered = true;
      name->due = std::chrono::steady_clock::now() + period;
    });
  }
  auto wait = client_.waiting(std::chrono::seconds(2), model::Milliseconds(5));
  while (wait.again() && std::ranges::any_of(awaited, &Name::is_asked)) {
  }
}

Addresses::ByName Addresses::of(const RoutedCluster& cluster) {
  std::set<std::string> hosts;
  for (const RoutedMember& member : cluster.members) hosts.insert({member.postgres.host, member.api.host});
  std::erase_if(hosts, host::is_ip_address);
  look_up(hosts);
  ByName found;
  for (const std::string& host : hosts) {
    if (const std::string& address = names_.at(host)->chosen; !address.empty()) found[host] = address;
  }
  return found;
}

std::map<std::string, std::set<std::string>> Addresses::all_of(const std::set<std::string>& hosts) {
  look_up(hosts);
  std::map<std::string, std::set<std::string>> found;
  for (const std::string& host : hosts) {
    if (const auto& all = names_.at(host)->all; !all.empty()) found[host] = all;
  }
  return found;
}

std::optional<Source> source_towards(boost::asio::io_context& io, const model::HostPort& server) {
  boost::system::error_code failed;
  const auto found = boost::asio::ip::tcp::resolver(io).resolve(server.host, std::to_string(server.port), failed);
  if (failed || found.empty()) return std::nullopt;
  const auto target = found.begin()->endpoint().address();
  const std::string source = system::source_address_towards(target.to_string());
  if (source.empty()) return std::nullopt;
  return Source{source, target.is_loopback() || source == target.to_string()};
}

}  // namespace matriarch::routers
