#include "postgres/formats/own_timelines.hpp"

#include <algorithm>

#include "model/json_fields.hpp"
#include "model/other_site.hpp"

namespace matriarch::postgres {
namespace {

// The newest timeline that this cluster has begun. Only a primary writes either key, and Patroni claims no timeline.
model::Timeline last_own_timeline(const model::Cluster& cluster) {
  return std::max(cluster.claimed_timeline, cluster.timeline());
}

// Whether this cluster has been on that timeline. A number that it skipped does not count: it had found that number in
// an archive which both sites share.
bool was_on_timeline(const model::Cluster& cluster, model::Timeline timeline) {
  const auto is_it = [&](const model::HistoryLine& line) { return line.timeline == timeline; };
  return timeline == last_own_timeline(cluster) ||
         (cluster.history && std::ranges::any_of(cluster.history->lines, is_it));
}

bool is_with_own_primary(const ArchiveReader& reader, const model::Cluster& cluster) {
  const model::Member* leader = cluster.leader_member();
  return leader != nullptr && leader->role == "primary" && reader.timeline >= last_own_timeline(cluster);
}

// After a planned switch of sites, the other site is on our last timeline too, but soon has a later one.
bool may_be_on_namesake(const ArchiveReader& reader, const model::Cluster& cluster) {
  return was_on_timeline(cluster, reader.timeline) &&
         std::max(reader.history.timeline, reader.newest_in_archive) <= last_own_timeline(cluster);
}

// After a rewind, the member replays all timelines that the other site has begun since the two histories diverged.
bool replays_namesake(const ArchiveReader& reader, const model::Cluster& cluster) {
  if (!cluster.history) return false;
  bool has_parted = false;
  for (const model::HistoryLine& theirs : reader.history.lines) {
    if (has_parted && theirs.timeline >= reader.checkpoint_timeline && was_on_timeline(cluster, theirs.timeline))
      return true;
    const auto ours = std::ranges::find(cluster.history->lines, theirs.timeline, &model::HistoryLine::timeline);
    has_parted = has_parted || (ours != cluster.history->lines.end() && ours->lsn != theirs.lsn);
  }
  return false;
}

}  // namespace

bool is_shut_out_of_archive(const ArchiveReader& reader, const model::Cluster& cluster,
                            const model::Settings& settings) {
  if (settings.tags.nostream()) return false;  // it has no other source of WAL
  if (!reader.timeline.known()) return reader.is_shut_out;
  if (!settings.dynamic.standby_cluster) return reader.is_shut_out && !is_with_own_primary(reader, cluster);
  // Each of two sites has its own archive, whose newest timeline may be one that this site has abandoned.
  const bool has_other_site = model::other_site_in(settings.dynamic.document).exists();
  return follows_without_archive(settings.dynamic) &&
         (has_other_site || may_be_on_namesake(reader, cluster) || replays_namesake(reader, cluster));
}

// This reads the document, because with lock_commands the settings hold the node's own command instead.
bool follows_without_archive(const model::DynamicSettings& dynamic) {
  return dynamic.standby_cluster &&
         model::text_at(model::object_at(dynamic.document, "standby_cluster"), "restore_command").empty();
}

}  // namespace matriarch::postgres
