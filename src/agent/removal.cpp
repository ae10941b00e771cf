#include "agent/removal.hpp"

#include <fmt/format.h>

namespace matriarch::agent {

std::optional<model::Exit> exit_if_removed(const model::Settings& settings, const model::Cluster* cluster,
                                           const model::PostgresNode& node) {
  if (cluster == nullptr || !cluster->roster.has_removed(settings.name)) return std::nullopt;
  // The embedded store knows a node by its directory, and ends it. A Pod starts because it is wanted again.
  if (settings.uses_embedded_store() || settings.store_kind() == model::StoreKind::kKubernetes) return std::nullopt;
  // A server that runs needs its agent. A host without data is a new one.
  if (node.is_running || node.data_directory != model::DataDirectory::kPresent) return std::nullopt;
  return model::Exit{.code = model::kExitRemoved,
                     .stop_postgres = false,
                     .reason = fmt::format("{0} was removed from cluster {1} and stays off. To let it back in, run "
                                           "`matriarch member allow {0}` and start it again",
                                           settings.name, settings.scope)};
}

}  // namespace matriarch::agent
