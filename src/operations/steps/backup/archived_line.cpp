#include "operations/steps/backup/archived_line.hpp"

#include "model/timestamp.hpp"

namespace matriarch::operations {
namespace {

// Whatever an unreadable WAL file might hold is not reported as restorable.
std::optional<Mark> if_readable(const std::function<std::optional<Mark>()>& find) {
  try {
    return find();
  } catch (const Failure&) {
    return std::nullopt;
  }
}

}  // namespace

std::string time_of_last_commit(const Archive& archive, const Line& line) {
  const ArchivedLine wal(archive, line);
  model::Lsn from = wal.end();
  for (const Backup& one : archive.contents.backups) {
    if (is_on_the_way(line, one)) from = one.stop;
  }
  const auto last = if_readable([&] { return wal.last_commit(from, wal.end()); });
  return last ? model::format_timestamp(last->time) : "";
}

std::vector<Stretch> stretches_of(const Archive& archive, const Line& line, model::Lsn archived) {
  const ArchivedLine wal(archive, line);
  std::map<model::Lsn, model::WallTime> beginnings;
  for (const Backup& one : archive.contents.backups) {
    if (is_on_the_way(line, one) && one.flaw().empty() && reach_from(archive.contents, line, one.start) >= one.stop)
      beginnings[one.stop] = one.ended;
  }
  std::vector<Stretch> stretches;
  while (!beginnings.empty()) {
    const model::Lsn begin = beginnings.begin()->first, reach = reach_from(archive.contents, line, begin);
    const model::Lsn end = std::min(reach, wal.next_return(begin).value_or(reach));
    Stretch& stretch = stretches.emplace_back(Stretch{.from = model::format_timestamp(beginnings.begin()->second)});
    if (end >= std::max(archived, wal.end())) break;
    const auto later = beginnings.upper_bound(end);
    const auto last = if_readable([&] { return wal.last_commit(begin, end); });
    stretch.to = model::format_timestamp(std::max(last.value_or(Mark()).time, beginnings.begin()->second));
    stretch.gap =
        end == reach ? "the WAL archive is missing " + wal.file(reach) : "the cluster ran another major version";
    beginnings.erase(beginnings.begin(), later);
    const auto first = end == reach ? std::nullopt : if_readable([&] { return wal.first_commit(end); });
    if (first && first->lsn < reach) beginnings[{first->lsn.value + 1}] = first->time;
  }
  return stretches;
}

}  // namespace matriarch::operations
