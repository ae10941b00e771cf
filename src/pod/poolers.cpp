#include "pod/poolers.hpp"

#include "model/routers.hpp"
#include "node_files/node_file.hpp"
#include "pod/certificates.hpp"
#include "settings/yaml.hpp"

namespace matriarch::pod {
namespace {

constexpr const char *kPoolersFile = "node/3-poolers.yml", *kConsolePassword = "console-password";

// The name omits the release, because it becomes part of a role's name.
std::string pooler_name(int ordinal) {
  return fmt::format("pooler-{}", ordinal);
}

std::string host_of_pooler(const Pod& pod, const std::string& name) {
  return fmt::format("{0}-{1}.{0}-poolers", pod.release, name);
}

// If the Secret was deleted, the password is restored from this Pod's volume, because the running poolers use it.
std::string console_password(Pod& pod) {
  return pod.api.fill(pod.release + "-pooler", [](const Secret& present) {
    if (!present[kConsolePassword].empty()) return Texts();
    const std::string own = own_settings().pgbouncer.password;
    return Texts{{kConsolePassword, own.empty() ? must(node_files::make_password()) : own}};
  })[kConsolePassword];
}

}  // namespace

bool follow_poolers(Pod& pod) {
  const int count = pod.values().pooler.replicas;
  if (count == 0) return fs::remove(own_file(kPoolersFile));
  sign_for_poolers(pod);
  json::array hosts;
  for (int ordinal = 0; ordinal < count; ++ordinal)
    hosts.emplace_back(host_of_pooler(pod, pooler_name(ordinal)) + ":6432");
  const json::object section{{"hosts", hosts}, {"username", "matriarch_console"}, {"password", console_password(pod)}};
  return write_own(kPoolersFile, settings::to_yaml(json::object{{"matriarch", json::object{{"pgbouncer", section}}}}));
}

void remove_surplus_poolers(Pod& pod, const model::Cluster& cluster) {
  const Pooler wanted = pod.values().pooler;
  Words names;
  for (int ordinal = 0; ordinal < wanted.replicas; ++ordinal) names.push_back(pooler_name(ordinal));
  const std::vector<model::Router> listed = model::routers_in(cluster.configuration());
  for (const model::Router& router : listed) {
    const std::string host = router.host_name(), pool(to_text(router.pool));
    if (router.address.host != host_of_pooler(pod, host)) continue;
    // A Pod with the former pool mode keeps serving until the update reaches it.
    const bool is_replaced =
        pool != wanted.pool && std::ranges::count(listed, router.address, &model::Router::address) > 1;
    if (!operations::has(names, host) || is_replaced)
      Pod::command({"route", "pgbouncer", "--remove", "--name", host, "--pool", pool});
  }
}

}  // namespace matriarch::pod
