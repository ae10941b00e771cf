#include "operations/recoverable.hpp"

#include <algorithm>

#include "model/timestamp.hpp"
#include "postgres/formats/wal_file.hpp"

namespace matriarch::operations {
namespace {

// After a restore to before a failover, a later line of the history has the lower position, and counts.
model::Timeline timeline_before(const Contents& contents, model::Lsn end) {
  model::Timeline timeline = contents.timeline;
  for (auto line = contents.history.rbegin(); line != contents.history.rend() && end <= line->lsn; ++line)
    timeline = line->timeline;
  return timeline;
}

// The file in which a timeline begins has a copy of what came before in it.
std::string file_at(const Contents& contents, model::Lsn start) {
  return postgres::wal_file_name(timeline_before(contents, {start.value + contents.segment_size}), start,
                                 contents.segment_size);
}

bool may_precede(const Backup& backup, const Target& target) {
  if (target.kind == "time") return backup.ended <= model::parse_timestamp(target.value);
  return target.kind != "lsn" || backup.stop <= model::parse_lsn(target.value);
}

}  // namespace

bool is_on_the_way(const Contents& contents, const Backup& backup) {
  return backup.timeline == timeline_before(contents, backup.stop);
}

std::string gap_after(const Contents& contents, const Backup& backup) {
  model::Lsn at{backup.start.value - backup.start.value % contents.segment_size};
  while (contents.wal_files.contains(file_at(contents, at))) at.value += contents.segment_size;
  const auto is_later = [&](const std::string& file) {
    const model::Lsn start = postgres::start_of_wal_file(file, contents.segment_size);
    return start > at && file == file_at(contents, start);
  };
  return at < backup.stop || std::ranges::any_of(contents.wal_files, is_later) ? file_at(contents, at) : "";
}

model::Result<std::vector<Backup>, std::string> backups_for(const Contents& contents, const Target& target) {
  std::vector<Backup> fit(contents.backups.rbegin(), contents.backups.rend());
  std::erase_if(fit, [&](const Backup& one) { return !is_on_the_way(contents, one); });
  if (fit.empty()) return tl::unexpected(std::string("the repository has no backup that leads to this cluster's data"));
  const Backup oldest = fit.back();
  std::erase_if(fit, [&](const Backup& one) { return !may_precede(one, target); });
  if (fit.empty())
    return tl::unexpected(fmt::format("{} is before the oldest backup, which ended at {} ({})", target.value,
                                      model::format_timestamp(oldest.ended), oldest.stop));
  if (target.kind != "name") fit.resize(1);
  const std::string gap = gap_after(contents, fit.front());
  if (!gap.empty() &&
      (target.kind.empty() || (target.kind == "lsn" && postgres::start_of_wal_file(gap, contents.segment_size) <=
                                                           model::parse_lsn(target.value))))
    return tl::unexpected(
        fmt::format("the archive lacks {}, which is needed after the backup {}", gap, fit.front().label));
  return fit;
}

}  // namespace matriarch::operations
