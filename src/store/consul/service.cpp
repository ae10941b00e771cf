#include "store/consul/service.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <utility>

#include "model/json_text.hpp"
#include "model/member_view.hpp"
#include "model/utf8.hpp"
#include "net/percent.hpp"

namespace matriarch::store::consul {
namespace {

namespace json = boost::json;

constexpr std::size_t kLongestName = 230;
constexpr std::chrono::seconds kPatience{5};

bool is_in_service(const model::Member& member) {
  return member.state == "running" &&
         (member.role == "primary" || member.role == "replica" || member.role == "standby_leader");
}

}  // namespace

std::string service_name(std::string_view scope) {
  std::string name;
  for (model::Character next; !scope.empty(); scope.remove_prefix(next.size)) {
    next = model::first_character(scope);
    const std::uint32_t letter = next.point;
    const std::uint32_t small = letter >= 'A' && letter <= 'Z' ? letter + ('a' - 'A') : letter;
    const bool is_plain = (small >= 'a' && small <= 'z') || (small >= '0' && small <= '9') || small == '-';
    if (is_plain) {
      name += static_cast<char>(small);
    } else if (small == '.' || small == '_' || small == ' ') {
      name += '-';
    } else {
      name += fmt::format("u{:04}", small);
    }
  }
  return name.substr(0, kLongestName);
}

json::object registration_of(const model::Member& member, const ServiceSettings& settings) {
  const auto address = model::address_of_conn_url(member.conn_url);
  if (!is_in_service(member) || !address) return {};
  std::string role = member.role;
  std::replace(role.begin(), role.end(), '_', '-');
  std::vector<std::string> tags = settings.tags;
  std::sort(tags.begin(), tags.end());
  tags.push_back(role);
  if (role == "primary") tags.emplace_back("master");  // the role's DNS name before Patroni 4
  const std::string api = member.api_url.substr(0, member.api_url.rfind('/'));
  json::object check{{"http", api + "/" + role},
                     {"interval", settings.check_interval},
                     {"DeregisterCriticalServiceAfter", fmt::format("{}ms", settings.gone_after.count())}};
  if (!settings.tls_server_name.empty()) check["TLSServerName"] = settings.tls_server_name;
  return {{"name", service_name(settings.scope)},
          {"enabletagoverride", true},
          {"id", settings.scope + "/" + settings.member},
          {"address", address->host},
          {"port", address->port},
          {"tags", json::array(tags.begin(), tags.end())},
          {"checks", json::array{std::move(check)}}};
}

Service::Service(std::shared_ptr<Client> client, ServiceSettings settings)
    : client_(std::move(client)), settings_(std::move(settings)), rest_(client_->executor()) {}

// The service is removed only when the setting is switched off while we run. One that was never wanted here is left
// alone.
void Service::apply(ServiceSettings settings) {
  if (settings_.is_wanted && !settings.is_wanted) want({});
  settings_ = std::move(settings);
}

void Service::follow(const model::Member& member) {
  if (!settings_.is_wanted) return;
  const auto registration = registration_of(member, settings_);
  if (registration.empty() && member.state != "stopped") {
    wanted_.reset();
    registered_.reset();  // its check fails now, and Consul may forget it
    return;
  }
  if (registration.empty()) return want({});
  want({.registration = model::write_json(registration), .session = member.session, .token = client_->token()});
}

void Service::stop() {
  wanted_.reset();
  rest_.cancel();
}

void Service::want(Entry entry) {
  if (wanted_ != entry) rest_.cancel();
  wanted_ = std::move(entry);
  if (wanted_ == registered_ || std::exchange(is_busy_, true)) return;
  boost::asio::co_spawn(
      client_->executor(), [self = shared_from_this()] { return self->catch_up(); }, boost::asio::detached);
}

Call Service::call_for(const std::string& registration) const {
  if (!registration.empty()) return {.method = "PUT", .path = "agent/service/register", .body = registration};
  const std::string id = net::percent_encode(settings_.scope) + "/" + net::percent_encode(settings_.member);
  return {.method = "PUT", .path = "agent/service/deregister/" + id};
}

boost::asio::awaitable<void> Service::catch_up() {
  while (wanted_ && wanted_ != registered_) {
    const Entry entry = *wanted_;
    registered_.reset();  // a request that fails may still have taken effect
    auto call = call_for(entry.registration);
    const auto done = co_await client_->ask(std::move(call), kPatience);
    if (wanted_ != entry) continue;
    // Some versions answer the removal of what they do not have with status 500.
    if (done || done.error().what.contains("Unknown service")) {
      registered_ = entry;
      break;
    }
    rest_.expires_after(kPatience);
    co_await rest_.async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
  }
  is_busy_ = false;
}

}  // namespace matriarch::store::consul
