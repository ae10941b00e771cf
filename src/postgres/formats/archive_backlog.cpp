#include "postgres/formats/archive_backlog.hpp"

#include <algorithm>

#include "postgres/formats/history_file.hpp"
#include "postgres/formats/wal_file.hpp"

namespace matriarch::postgres {
namespace {

model::Lsn segment_start(const WalFiles& wal, model::Lsn lsn) {
  return {lsn.value - lsn.value % wal.segment_size};
}

// The timeline that began where line `at` of the history ends.
model::Timeline timeline_after(const model::HistoryFile& history, std::size_t at) {
  return at + 1 < history.lines.size() ? history.lines[at + 1].timeline : history.timeline;
}

// For a segment in which a timeline ends, only the next timeline's file is complete.
std::string complete_file_at(const WalFiles& wal, model::Lsn start) {
  const auto& lines = wal.history.lines;
  const auto filled =
      std::ranges::find_if(lines, [&](const auto& line) { return line.lsn.value >= start.value + wal.segment_size; });
  return wal_file_name(filled == lines.end() ? wal.history.timeline : filled->timeline, start, wal.segment_size);
}

// From the newest down: a recovery must never find a stand-in as the latest timeline.
void add_history_files(const WalFiles& wal, model::Lsn archived, Backlog& backlog) {
  const auto& lines = wal.history.lines;
  for (auto name = wal.names.rbegin(); name != wal.names.rend(); ++name) {
    const auto timeline = timeline_of_history_file(*name);
    if (!timeline || *timeline >= wal.history.timeline) continue;
    const auto parent =
        std::find_if(lines.rbegin(), lines.rend(), [&](const auto& line) { return line.timeline < *timeline; });
    if (parent == lines.rend()) continue;
    const bool was_skipped = parent == lines.rbegin() || std::prev(parent)->timeline != *timeline;
    const model::Lsn position = segment_start(wal, archived.known() ? parent->lsn : lines.back().lsn);
    if (archived.known() ? position >= archived : was_skipped) backlog.files.push_back({*name, position});
  }
}

void add_segments(const WalFiles& wal, model::Lsn archived, Backlog& backlog) {
  std::vector<OwedFile> newest_first;
  for (model::Lsn start = segment_start(wal, wal.history.lines.back().lsn); start > archived && backlog.lost.empty();) {
    start.value -= wal.segment_size;
    std::string name = complete_file_at(wal, start);
    if (wal.names.contains(name))
      newest_first.push_back({std::move(name), start});
    else
      backlog.lost = std::move(name);
  }
  backlog.files.insert(backlog.files.end(), newest_first.rbegin(), newest_first.rend());
}

void add_strays(const WalFiles& wal, model::Lsn archived, Backlog& backlog) {
  for (const std::string& name : wal.names) {
    const bool is_unmarked = wal.unmarked.contains(name);
    if (!is_wal_file(name) || !(is_unmarked || wal.ready.contains(name))) continue;
    const model::Lsn start = start_of_wal_file(name, wal.segment_size);
    if (name == wal_file_name(wal.history.timeline, start, wal.segment_size)) continue;
    if (name != complete_file_at(wal, start) || (is_unmarked && start < archived))
      backlog.withheld.push_back(name);
    else if (is_unmarked && std::ranges::find(backlog.files, name, &OwedFile::name) == backlog.files.end())
      backlog.files.push_back({name, start, true});
  }
}

}  // namespace

Backlog inherited_backlog(const WalFiles& wal, model::Lsn archived) {
  if (wal.history.lines.empty()) return {};
  Backlog backlog = leftover_backlog(wal, segment_start(wal, std::min(archived, wal.history.lines.back().lsn)));
  add_history_files(wal, segment_start(wal, archived), backlog);
  if (archived.known()) add_segments(wal, archived, backlog);
  add_strays(wal, segment_start(wal, archived), backlog);
  return backlog;
}

Backlog leftover_backlog(const WalFiles& wal, model::Lsn archived) {
  Backlog backlog;
  for (std::size_t at = 0; at < wal.history.lines.size(); ++at) {
    const std::string name = history_file_name(timeline_after(wal.history, at));
    if (wal.history.lines[at].lsn < archived && wal.ready.contains(name))
      backlog.files.push_back({name, archived, true});
  }
  for (const std::string& name : wal.ready) {
    if (!is_wal_file(name)) continue;
    const model::Lsn start = start_of_wal_file(name, wal.segment_size);
    if (start < archived && name == complete_file_at(wal, start)) backlog.files.push_back({name, start, true});
  }
  return backlog;
}

model::Lsn archived_up_to(const WalFiles& wal, const Backlog& backlog, model::Lsn flushed) {
  model::Lsn position = segment_start(wal, flushed);
  for (const OwedFile& file : backlog.files) position = std::min(position, file.position);
  for (const std::string& name : wal.ready) {
    if (is_wal_file(name)) position = std::min(position, start_of_wal_file(name, wal.segment_size));
  }
  return position;
}

}  // namespace matriarch::postgres
