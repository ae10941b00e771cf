#include "node/stores/store_access.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include "net/tls.hpp"
#include "node/configuration/configuration.hpp"

namespace matriarch::node {
namespace {

std::expected<net::RenewedTls, std::string> tls_of(const model::TlsFiles& files, bool wanted, bool verify = true) {
  if (!wanted) return net::RenewedTls();
  auto context = net::RenewedTls::open(net::TlsClientSettings{.verify = verify, .verify_host = verify, .cafile = files.cafile, .certfile = files.certfile, .keyfile = files.keyfile, .keyfile_password = files.keyfile_password});
  if (!context) return std::unexpected(context.error().what);
  return *context;
}

bool is_user_of(const model::EmbeddedStoreSettings& embedded) {
  struct stat directory {};
  return ::stat(embedded.data_dir.c_str(), &directory) == 0 && directory.st_uid == ::geteuid();
}

}  // namespace

std::expected<store::etcd::ClientSettings, std::string> store_client_settings(const model::Settings& settings, const std::string& run_directory) {
  store::etcd::ClientSettings client;
  if (const auto* embedded = std::get_if<model::EmbeddedStoreSettings>(&settings.store)) {
    const bool tls = embedded->tls.enabled();
    auto context = tls_of(embedded->tls, tls);
    if (!context) return std::unexpected(context.error());
    client.tls = *context;
    if (!run_directory.empty()) {
      client.endpoints.emplace_back(net::UnixEndpoint{store_socket(run_directory)});
      client.prefers_first = true;
    }
    // The port may lead to the store of another cluster. Only a file that names no node has nothing else.
    // And without a certificate the port is not open to the service's user (consensus/server/access.hpp).
    const bool needs_socket = !tls && ::geteuid() != 0 && (!run_directory.empty() || is_user_of(*embedded));
    if (needs_socket || (embedded->client_port_if_free && !settings.name.empty())) {
      if (!run_directory.empty()) return client;
      for (const auto& directory : run_directories(settings)) client.endpoints.emplace_back(net::UnixEndpoint{store_socket(directory)});
      return client;
    }
    if (embedded->client_listen.port != 0) {
      const std::string host = embedded->client_listen.host.empty() || embedded->client_listen.host == "*" || embedded->client_listen.host == "0.0.0.0" ? "127.0.0.1" : embedded->client_listen.host;
      client.endpoints.emplace_back(net::TcpEndpoint{.host = host, .port = embedded->client_listen.port, .tls = *context});
    }
    if (run_directory.empty() && ::geteuid() != 0 && !is_user_of(*embedded)) {
      client.username = embedded->client_username;
      client.password = embedded->client_password;
    }
    return client;
  }
  const auto& etcd = std::get<model::EtcdSettings>(settings.store);
  auto context = tls_of(etcd.tls, etcd.https);
  if (!context) return std::unexpected(context.error());
  client.tls = *context;
  for (const auto& host : etcd.hosts) client.endpoints.emplace_back(net::TcpEndpoint{.host = host.host, .port = host.port, .tls = *context});
  if (!etcd.srv.empty()) {
    auto found_by_tls = tls_of(etcd.tls, true);
    if (!found_by_tls) return std::unexpected(found_by_tls.error());
    client.discovery = store::etcd::DiscoverySettings{.domain = etcd.srv, .suffix = etcd.srv_suffix, .tls = *found_by_tls};
  }
  client.username = etcd.username;
  client.password = etcd.password;
  client.discovers = !etcd.use_proxies;
  client.api2 = etcd.api2;
  return client;
}

// A cacert is there to be used, whatever "verify" says.
std::expected<store::consul::ClientSettings, std::string> consul_client_settings(const model::Settings& settings) {
  const auto& consul = std::get<model::ConsulSettings>(settings.store);
  auto context = tls_of(consul.tls, consul.https, consul.verify || !consul.tls.cafile.empty());
  if (!context) return std::unexpected(context.error());
  return store::consul::ClientSettings{.endpoint = net::TcpEndpoint{.host = consul.address.host, .port = consul.address.port, .tls = *context},
                                       .token = consul.token,
                                       .datacenter = consul.datacenter};
}

std::expected<store::zookeeper::ClientSettings, std::string> zookeeper_client_settings(const model::Settings& settings) {
  const auto& zookeeper = std::get<model::ZooKeeperSettings>(settings.store);
  auto context = tls_of(zookeeper.tls, zookeeper.use_ssl, zookeeper.verify);
  if (!context) return std::unexpected(context.error());
  store::zookeeper::ClientSettings client;
  for (const auto& host : zookeeper.hosts) client.servers.push_back({.host = host.host, .port = host.port, .tls = *context});
  client.exhibitor = {.hosts = zookeeper.exhibitors, .port = zookeeper.exhibitor_port, .poll_interval = zookeeper.poll_interval, .tls = *context};
  for (const auto& [scheme, credential] : zookeeper.logins) {
    if (scheme == "sasl") {
      auto login = store::zookeeper::SaslLogin::make(credential);
      if (!login) return std::unexpected("auth_data.sasl: " + login.error());
      client.sasl = std::move(*login);
    } else {
      client.logins.push_back({scheme, credential});
    }
  }
  if (!zookeeper.access.empty()) client.access.clear();
  for (const auto& one : zookeeper.access) client.access.push_back({.permissions = one.permissions, .scheme = one.scheme, .id = one.id});
  return client;
}

}  // namespace matriarch::node
