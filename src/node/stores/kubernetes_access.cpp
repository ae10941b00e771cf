#include "node/stores/kubernetes_access.hpp"

#include <fmt/format.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "model/names.hpp"
#include "net/base64.hpp"
#include "net/basic_auth.hpp"
#include "net/http_url.hpp"
#include "settings/kubeconfig.hpp"
#include "system/file.hpp"
#include "system/memory.hpp"

namespace matriarch::node {
namespace {

namespace kubernetes = store::kubernetes;
using model::KubernetesSettings;
using Access = model::Result<kubernetes::ClientSettings>;

constexpr const char* kTokenFile = "/var/run/secrets/kubernetes.io/serviceaccount/token";
constexpr const char* kNamespaceFile = "/var/run/secrets/kubernetes.io/serviceaccount/namespace";
constexpr std::uint16_t kHttps = 443;

std::string variable(const char* name) {
  const char* value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): nobody changes the environment
  return value ? value : "";
}

bool has_content(const std::string& path) {
  std::error_code failed;
  return std::filesystem::file_size(path, failed) > 0 && !failed;
}

std::string own_namespace() {
  std::string name;
  std::ifstream(kNamespaceFile) >> name;
  return name.empty() ? "default" : name;
}

bool is_in_pod(const KubernetesSettings& settings) {
  return !variable("KUBERNETES_SERVICE_HOST").empty() && !variable("KUBERNETES_SERVICE_PORT").empty() &&
         has_content(settings.tls.cafile) && has_content(kTokenFile);
}

// TLS reads files, so data embedded in the kubeconfig becomes an in-memory file that lasts as long as the process.
model::Result<std::string> file_of(const settings::PemSource& source, const char* what) {
  if (source.data.empty()) return source.file;
  const auto pem = net::base64_decode(source.data);
  if (!pem) return std::unexpected(fmt::format("{} is not base64", what));
  auto file = system::make_sealed_memfd("kubeconfig", *pem);
  if (!file) return std::unexpected(file.error().what);
  return fmt::format("/proc/self/fd/{}", file->release());
}

model::Result<net::TlsClientSettings> tls_of(const settings::Kubeconfig& found) {
  const auto authority = file_of(found.authority, "certificate-authority-data");
  const auto certificate = file_of(found.certificate, "client-certificate-data");
  const auto key = file_of(found.key, "client-key-data");
  for (const auto* file : {&authority, &certificate, &key}) {
    if (!*file) return std::unexpected(file->error());
  }
  return net::TlsClientSettings{.verify = found.verify,
                                .verify_host = found.verify,
                                .cafile = *authority,
                                .certfile = *certificate,
                                .keyfile = *key};
}

// `tls` is empty for a server that is reached without encryption.
Access access_by(net::TcpEndpoint server, const std::optional<net::TlsClientSettings>& tls, bool bypass) {
  kubernetes::ClientSettings client;
  if (tls) {
    const auto context = net::RenewedTls::open(*tls);
    if (!context) return std::unexpected(context.error().what);
    server.tls = *context;
    if (bypass) {
      auto by_address = *tls;
      by_address.verify_host = false;  // the API servers' certificates name the service
      const auto addressed = net::RenewedTls::open(by_address);
      if (!addressed) return std::unexpected(addressed.error().what);
      client.bypass = *addressed;
    }
  }
  client.servers = {std::move(server)};
  return client;
}

Access from_pod(const KubernetesSettings& settings, bool bypass) {
  const auto port = std::strtoul(variable("KUBERNETES_SERVICE_PORT").c_str(), nullptr, 10);
  net::TcpEndpoint service{.host = variable("KUBERNETES_SERVICE_HOST"), .port = static_cast<std::uint16_t>(port)};
  auto client = access_by(std::move(service), net::TlsClientSettings{.cafile = settings.tls.cafile}, bypass);
  if (client) client->token_file = kTokenFile;
  return client;
}

Access by_kubeconfig(const settings::Kubeconfig& found, bool bypass) {
  const auto url = net::parse_http_url(found.server, kHttps);
  if (!url) return std::unexpected(fmt::format("\"{}\" is not a valid server address", found.server));
  std::optional<net::TlsClientSettings> tls;
  if (url->is_tls) {
    const auto files = tls_of(found);
    if (!files) return std::unexpected(files.error());
    tls = *files;
  }
  auto client = access_by({.host = url->host, .port = url->port}, tls, bypass);
  if (!client) return client;
  client->base_path = url->target.substr(0, url->target.find_last_not_of('/') + 1);
  client->token_file = found.token_file;
  if (!found.token.empty())
    client->authorization = "Bearer " + found.token;
  else if (!found.username.empty())
    client->authorization = net::make_basic_auth({found.username, found.password});
  return client;
}

Access from_kubeconfig(const KubernetesSettings& settings, bool bypass) {
  const std::string named = variable("KUBECONFIG");
  const std::filesystem::path file =
      std::filesystem::absolute(named.empty() ? variable("HOME") + "/.kube/config" : named);
  const auto text = system::read_file(file, 1u << 20);
  if (!text && text.error().code == EFBIG)
    return std::unexpected(file.string() + " exceeds the limit of 1 MiB for a kubeconfig");
  if (!text) {
    return std::unexpected(
        fmt::format("could not find Kubernetes: this is not a Pod with a service account, and {} cannot be read. Set "
                    "KUBECONFIG to a single kubeconfig file",
                    file.string()));
  }
  const auto found = settings::read_kubeconfig(*text, settings.context, file.parent_path().string());
  auto client = found ? by_kubeconfig(*found, bypass) : Access(std::unexpected(found.error()));
  if (!client) return std::unexpected(fmt::format("{} {}", file.string(), client.error()));
  return client;
}

}  // namespace

Access kubernetes_client_settings(const KubernetesSettings& settings, model::Milliseconds user_timeout) {
  const bool bypass = settings.bypass_api_service;
  auto client = is_in_pod(settings) ? from_pod(settings, bypass) : from_kubeconfig(settings, bypass);
  if (!client) return client;
  client->retriable_codes = settings.retriable_codes;
  client->user_timeout = user_timeout;
  return client;
}

kubernetes::Place kubernetes_place(const model::Settings& node, const KubernetesSettings& settings) {
  const auto texts = [](const auto& map) { return kubernetes::Texts(map.begin(), map.end()); };
  kubernetes::Place place{.scope = node.scope,
                          .member = node.name.text,
                          .name_space = settings.name_space.empty() ? own_namespace() : settings.name_space,
                          .labels = texts(settings.labels),
                          .scope_label = settings.scope_label,
                          .use_endpoints = settings.use_endpoints,
                          .pod_ip = settings.pod_ip,
                          .role_label = settings.role_label,
                          .tmp_role_label = settings.tmp_role_label,
                          .leader_value = settings.leader_label_value,
                          .follower_value = settings.follower_label_value,
                          .standby_leader_value = settings.standby_leader_label_value,
                          .bootstrap_labels = texts(settings.bootstrap_labels)};
  if (settings.ports.empty()) return place;
  place.ports.clear();
  for (const auto& port : settings.ports) place.ports.push_back({port.name, port.port, port.protocol});
  return place;
}

}  // namespace matriarch::node
