#include "postgres/logins/needed_logins.hpp"

#include "postgres/connection/host_names.hpp"
#include "postgres/formats/local_address.hpp"
#include "system/source_address.hpp"

namespace matriarch::postgres {
namespace {

asio::awaitable<std::string> own_address_towards(Conninfo conninfo, Deadline deadline) {
  if (conninfo["host"].empty() || conninfo["host"].starts_with('/')) co_return "local";
  auto resolved = co_await with_addresses(std::move(conninfo), deadline);
  if (!resolved) co_return std::string();
  const std::string addresses = (*resolved)[resolved->contains("hostaddr") ? "hostaddr" : "host"];
  co_return system::source_address_towards(addresses.substr(0, addresses.find(',')));
}

boost::json::object needed_login(const char* purpose, const model::MemberName& to, model::Credentials user,
                                 const std::string& database, const std::string& address) {
  return {{"purpose", purpose},
          {"to", to.text},
          {"user", user.username},
          {"database", database},
          {"address", address},
          {"sslmode", user.other["sslmode"]},
          {"has_password", !user.password.empty()},
          {"has_certificate", user.other.contains("sslcert")}};
}

}  // namespace

asio::awaitable<boost::json::array> needed_logins(std::shared_ptr<const model::Settings> settings,
                                                  std::shared_ptr<const model::Cluster> cluster, Deadline deadline) {
  const auto& own = settings->postgresql;
  const PostmasterFile as_configured;
  boost::json::array logins;
  std::string address = co_await own_address_towards(local_conninfo(*settings, as_configured, ""), deadline);
  logins.emplace_back(needed_login("the agent", settings->name, own.superuser, own.database, address));
  address = co_await own_address_towards(local_replication_conninfo(*settings, as_configured), deadline);
  logins.emplace_back(needed_login("the agent's replication login", settings->name, own.replication, "", address));
  for (const auto& entry : cluster->members) {
    auto conninfo = parse_conninfo(entry.second.conn_url);
    // A node that is alone lists connections to itself, in place of the members that will join or return.
    if (!conninfo || !conninfo->contains("host") || (entry.first == settings->name && cluster->members.size() > 1))
      continue;
    address = co_await own_address_towards(std::move(*conninfo), deadline);
    logins.emplace_back(needed_login("replication", entry.first, own.replication, "", address));
    logins.emplace_back(needed_login("rewind", entry.first, own.rewind.value_or(own.superuser), own.database, address));
  }
  co_return logins;
}

}  // namespace matriarch::postgres
