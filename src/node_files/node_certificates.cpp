#include "node_files/node_certificates.hpp"

#include <fmt/format.h>

#include <filesystem>

#include "host/node_service.hpp"
#include "node_files/authorities.hpp"
#include "system/file.hpp"

namespace matriarch::node_files {

std::string altered_by_hand(const model::Settings& settings) {
  constexpr std::size_t kLongestConfiguration = 1 << 20;
  const std::string altered =
      system::read_file(settings.postgresql.data_dir + "/postgresql.auto.conf", kLongestConfiguration).value_or("");
  for (std::string name : {"ssl_cert_file", "ssl_key_file"}) {
    if (("\n" + altered).contains("\n" + name)) return name;
  }
  return {};
}

std::vector<UsedCertificate> certificates_in(const model::Settings& settings) {
  std::vector<UsedCertificate> used;
  const auto add = [&](const char* what, const std::string& certfile, const std::string& keyfile) {
    if (!certfile.empty()) used.push_back({what, certfile, keyfile});
  };
  add("REST API", settings.restapi.tls.certfile, settings.restapi.tls.keyfile);
  if (const auto* embedded = std::get_if<model::EmbeddedStoreSettings>(&settings.store))
    add("store", embedded->tls.certfile, embedded->tls.keyfile);
  if (!altered_by_hand(settings).empty()) return used;
  const auto& parameters = settings.postgresql.parameters;
  const std::filesystem::path data = settings.postgresql.data_dir;  // PostgreSQL resolves relative paths from here
  if (const auto certificate = parameters.find("ssl_cert_file"); certificate != parameters.end()) {
    const auto key = parameters.find("ssl_key_file");
    add("PostgreSQL", data / certificate->second, data / (key == parameters.end() ? "server.key" : key->second));
  }
  return used;
}

Result<bool> is_ours(const UsedCertificate& one, const model::Settings& settings, const Authority& authority) {
  // the user has put the key into the certificate file
  if (one.keyfile.empty() || one.keyfile == one.certfile) return false;
  const std::filesystem::path made = host::Files(settings.scope).certificate;
  if (one.certfile == std::filesystem::path(settings.authority_keyfile).replace_filename(made.filename())) return true;
  return read_pem(one.certfile).transform([&](const std::string& pem) {
    return is_signed_by_cluster(pem, authority.certificate);
  });
}

Result<std::string> read_pem(const std::string& path) {
  constexpr std::size_t kLongestPem = 64U << 10U;
  auto content = system::read_file(path, kLongestPem);
  if (!content) return std::unexpected(fmt::format("{}: {}", path, content.error().message()));
  return std::move(*content);
}

Result<Authority> read_authority(const model::Settings& settings) {
  const auto certificate = read_pem(settings.restapi.tls.cafile), key = read_pem(settings.authority_keyfile);
  if (!certificate || !key) return std::unexpected(certificate ? key.error() : certificate.error());
  return Authority{.certificate = *certificate, .key = *key};
}

}  // namespace matriarch::node_files
