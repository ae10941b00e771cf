#include "rest/gate.hpp"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <fmt/format.h>

#include "model/member_view.hpp"

namespace matriarch::rest {

namespace asio = boost::asio;

Gate::Gate(asio::any_io_executor executor, ports::Journal& journal) : executor_(std::move(executor)), journal_(journal) {}

void Gate::apply(const model::RestSettings& settings) {
  rules_.username = settings.username;
  rules_.password = settings.password;
  rules_.second_password = settings.second_password;
  rules_.login_optional = settings.login_optional;
  rules_.client_certificate_required = settings.tls.enabled() && settings.verify_client != model::VerifyClient::kNone;
  rules_.allowlist_configured = !settings.allowlist.empty();
  rules_.members_allowed = settings.allowlist_include_members;
  rules_.only_members = !settings.insecure && is_unguarded(settings);
  own_host_ = rules_.only_members ? settings.connect_address.host : "";
  literals_.clear();
  names_.clear();
  for (const auto& entry : settings.allowlist) {
    if (const auto network = Network::parse(entry)) {
      literals_.push_back(*network);
    } else if (entry.find('/') != std::string::npos) {
      journal_.log(ports::Level::kError, fmt::format("Invalid value \"{}\" in the allowlist: not a network", entry));
    } else {
      names_.insert(entry);
    }
  }
  if (!rules_.knows_members) cluster_hosts_ = own_host_.empty() ? Hosts() : Hosts{own_host_};
  rebuild();
}

bool Gate::learn_members(const model::Cluster& cluster) {
  Hosts members, failsafe, all;
  const auto add = [](const std::string& url, Hosts& hosts) {
    if (auto host = host_of_url(url); !host.empty()) hosts.insert(std::move(host));
  };
  if (rules_.members_allowed) {
    for (const auto& [name, member] : cluster.members) add(member.api_url, members);
  }
  if ((rules_.allowlist_configured || rules_.only_members) && cluster.failsafe) {
    for (const auto& [name, url] : *cluster.failsafe) add(url, failsafe);
  }
  if (rules_.only_members) {
    all = failsafe;
    if (!own_host_.empty()) all.insert(own_host_);
    // A host with two networks calls from either address.
    const auto add_both = [&](const auto& member) {
      add(member.api_url, all);
      add(member.conn_url, all);
    };
    for (const auto& [name, member] : cluster.members) add_both(member);
    for (const auto& [name, entry] : cluster.roster.entries) {
      if (!entry.is_removed()) add_both(entry);
    }
  }
  rules_.knows_members = true;
  if (members == member_hosts_ && failsafe == failsafe_hosts_ && all == cluster_hosts_) return false;
  member_hosts_ = std::move(members);
  failsafe_hosts_ = std::move(failsafe);
  cluster_hosts_ = std::move(all);
  rebuild();
  return true;
}

asio::awaitable<void> Gate::refresh() {
  const auto names = names_;
  auto members = member_hosts_;
  members.insert(failsafe_hosts_.begin(), failsafe_hosts_.end());
  members.insert(cluster_hosts_.begin(), cluster_hosts_.end());
  for (const auto& name : names) co_await resolve(name, true);
  for (const auto& host : members) {
    if (!Network::parse(host)) co_await resolve(host, false);
  }
  std::erase_if(resolved_, [&](const auto& entry) { return !names_.contains(entry.first) && !members.contains(entry.first); });
  rebuild();
}

asio::awaitable<void> Gate::resolve(std::string host, bool report) {
  asio::ip::tcp::resolver resolver(executor_);
  boost::system::error_code error;
  const auto results = co_await resolver.async_resolve(host, "", asio::redirect_error(asio::use_awaitable, error));
  if (error) {
    if (report && !resolved_.contains(host)) {
      journal_.log(ports::Level::kError, fmt::format("Failed to resolve {}: {}", host, error.message()));
    }
    co_return;
  }
  std::vector<Network> addresses;
  for (const auto& result : results) addresses.emplace_back(result.endpoint().address());
  resolved_[host] = std::move(addresses);
  rebuild();  // the next name may take long
}

void Gate::add_resolved(const Hosts& hosts, std::vector<Network>& networks) const {
  for (const auto& host : hosts) {
    if (const auto address = Network::parse(host)) networks.push_back(*address);
    const auto found = resolved_.find(host);
    if (found != resolved_.end()) networks.insert(networks.end(), found->second.begin(), found->second.end());
  }
}

void Gate::rebuild() {
  rules_.allowlist = literals_;
  rules_.members.clear();
  rules_.failsafe.clear();
  rules_.cluster.clear();
  add_resolved(cluster_hosts_, rules_.cluster);
  add_resolved(names_, rules_.allowlist);
  add_resolved(member_hosts_, rules_.members);
  add_resolved(failsafe_hosts_, rules_.failsafe);
}

std::string host_of_url(std::string_view url) {
  const auto address = model::address_of_conn_url(url);
  return address ? address->host : std::string();
}

}  // namespace matriarch::rest
