#include "operations/steps/backup/recoverable.hpp"

#include <algorithm>

#include "postgres/formats/text.hpp"
#include "postgres/formats/wal_file.hpp"

namespace matriarch::operations {

std::string Backup::flaw() const {
  if (!lacks.empty()) return "the repository is missing its " + lacks;
  return has_damaged_pages ? "it has corrupt pages" : has_failed_trial ? "it failed a restore test" : "";
}

std::set<model::Timeline> Contents::timelines() const {
  std::set<model::Timeline> all;
  for (const std::string& file : wal_files)
    all.insert({postgres::to_number<std::uint32_t>(file.substr(0, 8), 16).value_or(0)});
  for (const auto& [timeline, file] : histories) {
    if (!file.empty()) all.insert(timeline);
  }
  return all;
}

model::Timeline Contents::highest_number() const {
  auto all = timelines();
  if (!histories.empty()) all.insert(histories.rbegin()->first);
  return all.empty() ? model::Timeline{} : *all.rbegin();
}

std::uint64_t segment_size_of(const std::vector<Backup>& backups, std::uint64_t usual) {
  const auto fits = [&](std::uint64_t size) {
    return std::ranges::all_of(backups, [&](const Backup& one) {
      return postgres::wal_file_name(one.timeline, one.start, size) == one.first_file;
    });
  };
  for (std::uint64_t size = 1U << 20U; !fits(usual) && size <= 1U << 30U; size *= 2) {
    if (fits(size)) return size;
  }
  return usual;
}

model::Timeline timeline_after(const model::HistoryLine& former, const std::vector<Line>& later,
                               model::Timeline claimed) {
  model::Timeline next{former.timeline.value + 1}, found;
  for (const Line& line : later) {
    if (line.history.empty()) continue;
    const model::HistoryLine& left = line.history.back();
    const bool began_there = left.timeline == former.timeline && left.lsn == former.lsn;
    if (began_there && line.timeline == claimed) return claimed;
    if (began_there)
      found = std::max(found, line.timeline);
    else if (line.timeline == next)
      next = former.timeline;
  }
  return found.known() ? found : next;
}

// After a restore to before a failover, a later line of the history has the lower position, and takes precedence.
model::Timeline timeline_before(const Line& line, model::Lsn end) {
  model::Timeline timeline = line.timeline;
  for (auto entry = line.history.rbegin(); entry != line.history.rend() && end <= entry->lsn; ++entry)
    timeline = entry->timeline;
  return timeline;
}

// The file in which a timeline begins starts with a copy of the previous timeline's part of that file.
std::string file_at(const Contents& contents, const Line& line, model::Lsn start) {
  return postgres::wal_file_name(timeline_before(line, contents.after(start)), start, contents.segment_size);
}

bool is_on_the_way(const Line& line, const Backup& backup) {
  return backup.timeline == timeline_before(line, backup.stop);
}

model::Lsn reach_from(const Contents& contents, const Line& line, model::Lsn position) {
  model::Lsn at = contents.start_of(position);
  while (contents.wal_files.contains(file_at(contents, line, at))) at = contents.after(at);
  return at;
}

model::Lsn end_of_archive(const Contents& contents, const Line& line) {
  model::Lsn end;
  for (const std::string& file : contents.wal_files) {
    const model::Lsn start = postgres::start_of_wal_file(file, contents.segment_size);
    if (start >= end && file == file_at(contents, line, start)) end = contents.after(start);
  }
  return end;
}

std::string gap_after(const Contents& contents, const Line& line, const Backup& backup, model::Lsn archived) {
  const model::Lsn reach = reach_from(contents, line, backup.start);
  return reach < std::max({backup.stop, archived, end_of_archive(contents, line)}) ? file_at(contents, line, reach)
                                                                                   : "";
}

std::size_t fulls_to_keep(const std::vector<Backup>& backups, int keep, const Retention& retention, model::WallTime now,
                          const std::function<bool(const Backup&)>& serves) {
  int wanted = std::max(keep, retention.fulls);
  bool lacks_an_old_one = retention.days > 0;
  if (wanted == 0 && !lacks_an_old_one) return 0;
  std::size_t kept = 0;
  for (auto one = backups.rbegin(); one != backups.rend() && (wanted > 0 || lacks_an_old_one); ++one) {
    if (one->type != "full") continue;
    ++kept;
    if (!one->flaw().empty() || !serves(*one)) continue;
    --wanted;
    if (one->ended <= now - std::chrono::days(retention.days)) lacks_an_old_one = false;
  }
  return std::max<std::size_t>(1, kept + static_cast<std::size_t>(std::max(wanted, 0)));
}

}  // namespace matriarch::operations
