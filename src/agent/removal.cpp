#include "agent/removal.hpp"

#include <fmt/format.h>

namespace matriarch::agent {

std::optional<model::Exit> exit_if_removed(const model::Settings& settings, const model::Cluster* cluster,
                                           const model::PostgresNode& node) {
  if (cluster == nullptr || !cluster->roster.has_removed(settings.name)) return std::nullopt;
  // The embedded store recognizes a removed node by its directory, and stops the node. A Pod only starts if it is
  // wanted again.
  if (settings.uses_embedded_store() || settings.store_kind() == model::StoreKind::kKubernetes) return std::nullopt;
  // A running server needs its agent. A host without data is a new member.
  if (node.is_running || node.data_directory != model::DataDirectory::kPresent) return std::nullopt;
  return model::Exit{.code = model::kExitRemoved,
                     .stop_postgres = false,
                     .reason = fmt::format("{0} was removed from cluster {1} and will not start. To add it back, run "
                                           "`matriarch member allow {0}` and start it again",
                                           settings.name, settings.scope)};
}

}  // namespace matriarch::agent
