#include "client/roster.hpp"

namespace matriarch::client {

StoreAnswer<void> change_roster(Client& client, const std::string& cluster_name,
                                const std::function<void(model::Cluster&)>& change) {
  constexpr int kMostWrites = 5;
  for (int attempt = 1;; ++attempt) {
    const auto read = client.try_read(cluster_name);
    if (!read) return std::unexpected(read.error().what);
    model::Cluster cluster = **read;
    change(cluster);
    if (cluster.roster == (*read)->roster) return {};
    const auto written = client.wait(client.store(cluster_name).write_roster(cluster.roster, client.store_timeout()));
    if (written) return {};
    if (written.error().failure == ports::StoreFailure::kRejected || attempt == kMostWrites)
      return std::unexpected(written.error().what);
  }
}

void mark_as_removed(Client& client, const std::string& member) {
  const auto changed = change_roster(client, client.settings().scope, [&](model::Cluster& cluster) {
    const auto entry = cluster.roster.entries.find(model::MemberName(member));
    if (entry != cluster.roster.entries.end()) entry->second.state = model::RosterEntry::State::kRemoved;
  });
  if (changed) return;
  client.warn("{0} is still listed as a member ({1}). On another node, run: matriarch member remove {0}", member,
              changed.error());
}

}  // namespace matriarch::client
