#include "settings/kubeconfig.hpp"

#include <fmt/format.h>

#include "model/json_fields.hpp"
#include "model/names.hpp"
#include "settings/yaml.hpp"

namespace matriarch::settings {
namespace {

namespace json = boost::json;

// "clusters: [{name: NAME, cluster: {...}}]": the mapping under `what`; null when none has that name.
const json::object* named(const json::object& document, std::string_view list, std::string_view what,
                          const std::string& name) {
  for (const auto& entry : model::array_at(document, list)) {
    if (entry.is_object() && model::text_at(entry, "name") == name) return &model::object_at(entry, what);
  }
  return nullptr;
}

std::string path_at(const json::object& section, std::string_view key, const std::string& directory) {
  const std::string path = model::text_at(section, key);
  return path.empty() || path.starts_with('/') ? path : directory + "/" + path;
}

PemSource pem_at(const json::object& section, const std::string& key, const std::string& directory) {
  return {.file = path_at(section, key, directory), .data = model::text_at(section, key + "-data")};
}

}  // namespace

model::Result<Kubeconfig> read_kubeconfig(std::string_view text, const std::string& context,
                                          const std::string& directory) {
  const auto document = parse_yaml(text, "kubeconfig");
  if (!document) return std::unexpected("cannot be used: " + to_sentence(document.error()));
  if (!document->value.is_object()) return std::unexpected(std::string("is not a kubeconfig file"));
  const json::object& all = document->value.get_object();
  const std::string wanted = context.empty() ? model::text_at(all, "current-context") : context;
  const auto* chosen = named(all, "contexts", "context", wanted);
  if (!chosen) {
    return std::unexpected(fmt::format("has no context {}: set kubernetes.context to one of its contexts", wanted));
  }
  const std::string cluster_name = model::text_at(*chosen, "cluster"), user_name = model::text_at(*chosen, "user");
  const auto* cluster = named(all, "clusters", "cluster", cluster_name);
  const auto* user = named(all, "users", "user", user_name);
  if (!cluster) return std::unexpected(fmt::format("has no cluster {}", cluster_name));
  if (!user) return std::unexpected(fmt::format("has no user {}", user_name));
  if (user->contains("exec") || user->contains("auth-provider")) {
    return std::unexpected(fmt::format(
        "uses an exec or auth-provider plugin for user {}, which is not supported: use a token or a certificate",
        user_name));
  }
  return Kubeconfig{.server = model::text_at(*cluster, "server"),
                    .verify = !model::flag_at(*cluster, "insecure-skip-tls-verify"),
                    .authority = pem_at(*cluster, "certificate-authority", directory),
                    .certificate = pem_at(*user, "client-certificate", directory),
                    .key = pem_at(*user, "client-key", directory),
                    .token = model::text_at(*user, "token"),
                    .token_file = path_at(*user, "tokenFile", directory),
                    .username = model::text_at(*user, "username"),
                    .password = model::text_at(*user, "password")};
}

}  // namespace matriarch::settings
