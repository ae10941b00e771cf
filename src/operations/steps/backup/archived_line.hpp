// Finds records in the archive. Pure, except that it calls a WalReader.
#pragma once

#include <algorithm>
#include <ranges>

#include "operations/model/backup_steps.hpp"
#include "operations/steps/backup/recoverable.hpp"

namespace matriarch::operations {

// A record of WAL.
struct Mark {
  enum class Kind { kAny, kCommit, kRestorePoint, kNewTablespace };
  model::Lsn lsn;
  model::WallTime time = {};  // of a commit
  std::string name = {};      // of a restore point; the path of a tablespace
};
// Returns the records of that kind which begin in the first file. The second file, if any, is the next one, in which
// the last record may end.
using WalReader = std::function<std::vector<Mark>(const Words& files, Mark::Kind kind)>;

struct Archive {
  Contents contents;
  std::vector<Line> lines;  // of its timelines
  model::Timeline present;  // of the cluster; 0: there is none to ask
  WalReader read;
};

// The last commit up to a time, and the first after it.
struct Around {
  std::optional<Mark> before, after;
};

// The archive, along one timeline and its history.
class ArchivedLine {
 public:
  using Lsn = model::Lsn;
  using WallTime = model::WallTime;

  ArchivedLine(const Archive& archive, Line line)
      : archive_(&archive), line_(std::move(line)), end_(end_of_archive(archive.contents, line_)) {}

  const Line& line() const { return line_; }
  model::Timeline timeline() const { return line_.timeline; }
  Lsn end() const { return end_; }
  std::string file(Lsn start) const { return file_at(contents(), line_, start); }
  bool has_file(Lsn start) const { return contents().wal_files.contains(file(start)); }
  // Whether `other` has all the WAL that this line has.
  bool is_part_of(const ArchivedLine& other) const {
    return timeline_before(line_, end_) == timeline_before(other.line_, end_);
  }

  std::vector<Mark> marks(Lsn start, Mark::Kind kind) const {
    if (!has_file(start)) return {};
    Words files{file(start)};
    if (has_file(contents().after(start))) files.push_back(file(contents().after(start)));
    return archive_->read(files, kind);
  }

  // The last record of that kind that `fits`, in the files from `low` to `high`.
  std::optional<Mark> last(Mark::Kind kind, Lsn low, Lsn high, const std::function<bool(const Mark&)>& fits) const {
    for (Lsn at = contents().start_of({high.value + contents().segment_size - 1}); at > contents().start_of(low);) {
      at.value -= contents().segment_size;
      for (const std::vector<Mark> found = marks(at, kind); const Mark& mark : found | std::views::reverse) {
        if (fits(mark)) return mark;
      }
    }
    return {};
  }

  std::optional<Mark> last_commit(Lsn low, Lsn high) const {
    return last(Mark::Kind::kCommit, low, high, [&](const Mark& mark) { return mark.lsn >= low && mark.lsn < high; });
  }

  std::optional<Mark> first_commit(Lsn from) const {
    for (Lsn at = contents().start_of(from); at < end_; at = contents().after(at)) {
      for (const Mark& mark : marks(at, Mark::Kind::kCommit)) {
        if (mark.lsn >= from) return mark;
      }
    }
    return {};
  }

  // A binary search over the files between the two positions. Files without a commit are passed over.
  Around around(WallTime time, Lsn from, Lsn to) const {
    const std::uint64_t size = contents().segment_size;
    Around found;
    for (std::uint64_t low = from.value / size, high = to.value / size; low < high;) {
      const std::uint64_t middle = (low + high) / 2;
      std::uint64_t next = middle;
      std::vector<Mark> commits;
      while (commits.empty() && next < high) commits = marks({size * next++}, Mark::Kind::kCommit);
      const auto later = std::ranges::find_if(commits, [&](const Mark& mark) { return mark.time > time; });
      if (later != commits.end()) found.after = *later;
      if (later != commits.begin()) found.before = *std::prev(later);
      if (later == commits.begin())
        high = middle;
      else if (later == commits.end())
        low = next;
      else
        break;
    }
    return found;
  }

  // Whether a restore has started a timeline between the two positions. Only at such a point can the history skip a
  // span of time.
  bool has_restore_between(Lsn from, Lsn to) const {
    Lsn lowest{UINT64_MAX};
    for (const model::HistoryLine& entry : line_.history | std::views::reverse) {
      if (entry.lsn > lowest) continue;  // that timeline was itself abandoned
      lowest = entry.lsn;
      if (entry.lsn >= from && entry.lsn <= to && !entry.reason.starts_with("no recovery target")) return true;
    }
    return false;
  }

  // The first position at or after `from` at which the cluster was rolled back from another major version.
  std::optional<Lsn> next_return(Lsn from) const {
    for (const model::HistoryLine& entry : line_.history) {
      const model::Timeline next = timeline_before(line_, {entry.lsn.value + 1});
      if (entry.lsn >= from && next != timeline_before(line_, entry.lsn) &&
          contents().timelines_after_other_system.contains(next))
        return entry.lsn;
    }
    return {};
  }

  const Contents& contents() const { return archive_->contents; }

 protected:
  const Archive* archive_;
  Line line_;
  Lsn end_;
};

// The spans of time that a restore can reach along that line, the oldest first. The primary has archived up to
// `archived`. Only the WAL at the end of each span is read.
std::vector<Stretch> stretches_of(const Archive& archive, const Line& line, model::Lsn archived);
// Empty if there is no commit since the newest backup, or the WAL cannot be read.
std::string time_of_last_commit(const Archive& archive, const Line& line);

}  // namespace matriarch::operations
