#include "pod/certificates.hpp"

#include "node_files/certificates.hpp"
#include "pod/node_file.hpp"

namespace matriarch::pod {
namespace {

constexpr const char* kAuthorityKeyFile = "tls/ca.key";

// If the Secret was deleted, the CA is restored from this Pod's volume, because clients trust it.
node_files::Authority cluster_authority(Pod& pod) {
  const Secret secret = pod.api.fill(pod.release + "-authority", [](const Secret& present) {
    if (!present["ca.crt"].empty() && !present["ca.key"].empty()) return Texts();
    node_files::Authority own{read_own(kAuthorityFile), read_own(kAuthorityKeyFile)};
    if (own.certificate.empty() || own.key.empty()) own = must(node_files::make_authority());
    return Texts{{"ca.crt", own.certificate}, {"ca.key", own.key}};
  });
  return {secret["ca.crt"], secret["ca.key"]};
}

Words names_for_certificate(const Pod& pod, const Values& values, const Words& hosts) {
  Words names = values.extra_names;
  for (const std::string& host : hosts) {
    const std::string in_namespace = fmt::format("{}.{}", host, pod.name_space);
    names.insert(names.end(), {host, in_namespace, in_namespace + ".svc",
                               fmt::format("{}.svc.{}", in_namespace, values.cluster_domain)});
  }
  return names;
}

bool certificate_fits(const std::string& certificate, const Words& names, const node_files::Authority& authority) {
  return node_files::is_signed_by(certificate, authority) &&
         operations::without(names, node_files::hosts_in(certificate)).empty();
}

// The key and the certificate share a file, so that a reader always gets a matching pair.
std::string own_pair(const Pod& pod, const Values& values, const node_files::Authority& authority) {
  const std::string nodes = pod.release + "-nodes";
  const Words names =
      names_for_certificate(pod, values, {pod.release, pod.release + "-replicas", nodes, pod.name + "." + nodes});
  std::string present = read_own(kApiPairFile);
  if (certificate_fits(present, names, authority)) return present;
  const std::string key = must(node_files::make_key());
  return must(node_files::sign(must(node_files::make_request(key)), {pod.name, names}, authority)) + key;
}

std::string pair_of_user(const Secret& secret) {
  if (secret["tls.crt"].empty() || secret["tls.key"].empty())
    throw Failure(fmt::format("the Secret {} lacks tls.crt or tls.key", secret.name));
  return secret["tls.crt"] + "\n" + secret["tls.key"];
}

}  // namespace

bool follow_certificates(Pod& pod) {
  const Values values = pod.values();
  const node_files::Authority authority = cluster_authority(pod);
  const std::string own = own_pair(pod, values, authority);
  const std::string of_server =
      values.certificate_secret.empty() ? own : pair_of_user(pod.api.secret(values.certificate_secret));
  const std::array written{write_own(kAuthorityFile, authority.certificate),
                           write_own(kAuthorityKeyFile, authority.key), write_own(kApiPairFile, own),
                           write_own(kServerPairFile, of_server)};
  return std::ranges::contains(written, true);
}

void sign_for_poolers(Pod& pod) {
  const node_files::Authority authority = cluster_authority(pod);
  const std::string service = pod.release + "-pooler";
  const Words names = names_for_certificate(pod, pod.values(), {service});
  pod.api.fill(service, [&](const Secret& present) {
    if (certificate_fits(present["tls.crt"], names, authority)) return Texts();
    const std::string key = must(node_files::make_key());
    const node_files::Subject subject{.name = service, .hosts = names, .is_only_server = true};
    return Texts{{"tls.crt", must(node_files::sign(must(node_files::make_request(key)), subject, authority))},
                 {"tls.key", key},
                 {"ca.crt", authority.certificate}};
  });
}

std::string authority_for_clients(Pod& pod) {
  const std::string of_user = pod.values().certificate_secret;
  return of_user.empty() ? pod.noted("ca.crt") : pod.api.secret(of_user)["ca.crt"];
}

}  // namespace matriarch::pod
