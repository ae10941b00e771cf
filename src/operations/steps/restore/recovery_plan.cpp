#include "operations/steps/restore/recovery_plan.hpp"

#include <algorithm>
#include <ranges>

#include "model/timestamp.hpp"

namespace matriarch::operations {
namespace {

using model::Lsn;
using model::WallTime;

std::string time_text(WallTime time) {
  return model::format_timestamp(time, {}, ' ');
}

// One timeline with its history, as a path to the target.
class Way : public ArchivedLine {
 public:
  Way(const Archive& archive, Line line, const RecoveryTarget& target)
      : ArchivedLine(archive, std::move(line)), target_(&target) {}

  // The backups that may be used on this path, the oldest first.
  std::vector<Backup> backups() const {
    std::vector<Backup> fit = contents().backups;
    std::erase_if(fit, [&](const Backup& one) {
      const bool is_wanted =
          target_->of_backup.empty() ? one.flaw().empty() : one.label == target_->of_backup && one.lacks.empty();
      return !is_wanted || !is_on_the_way(line_, one);
    });
    return fit;
  }

  Backup newest_backup(const std::function<bool(const Backup&)>& precedes) const {
    const std::vector<Backup> fit = backups();
    for (const Backup& one : fit | std::views::reverse) {
      if (precedes(one)) return one;
    }
    for (const Backup& one : contents().backups | std::views::reverse) {
      if (!is_on_the_way(line_, one) || !precedes(one) || one.flaw().empty()) continue;
      throw Failure(fmt::format("backup {} would be needed, but {}{}", one.label, one.flaw(),
                                one.lacks.empty() ? fmt::format(". To use it anyway: --backup {}", one.label) : ""));
    }
    if (fit.empty())
      throw Failure(fmt::format("the repository has no backup{} that can reach timeline {}: see `backup list`",
                                target_->of_backup.empty() ? "" : " " + target_->of_backup, timeline()));
    throw Failure(fmt::format("{} is before the {} backup, which ended at {} ({})", target_->value,
                              target_->of_backup.empty() ? "oldest" : "named", time_text(fit.front().ended),
                              fit.front().stop));
  }

  // The archive has stopped short of the target, at `reach`.
  [[noreturn]] void refuse(const Backup& backup, Lsn reach) const {
    if (reach < backup.stop)
      throw Failure(
          fmt::format("the WAL archive is missing {}, without which backup {} is unusable: choose an earlier target",
                      file(reach), backup.label));
    const auto commit = last_commit(backup.start, reach);
    const std::string instead =
        fmt::format("{}To recover as far as possible: --to {}",
                    commit ? "The last commit before that was at " + time_text(commit->time) + ". " : "", reach);
    if (reach < end_)
      throw Failure(fmt::format("the WAL archive is missing {}, which is needed after backup {}. {}", file(reach),
                                backup.label, instead));
    throw BeyondArchive(fmt::format("the WAL archive ends before {}, and may be missing commits up to {}. {}",
                                    file(reach), target_->value, instead));
  }

  RecoveryPlan plan(const Backup& backup, const std::optional<Mark>& last_record) const {
    RecoveryPlan plan{backup, line_, {}, {}, std::max(contents().highest_number(), archive_->present)};
    if (last_record && last_record->lsn >= backup.stop) plan.last_record = last_record->lsn;
    if (const auto commit = last_commit(backup.stop, {plan.last_record.value + 1})) plan.last_commit = commit->time;
    if (backup.has_damaged_pages)
      plan.remarks.emplace_back("That backup has corrupt pages, and the restored data will have them too.");
    for (const Backup& one : contents().backups) {
      if (one.stop > backup.stop && one.stop <= plan.last_record && is_on_the_way(line_, one) && !one.flaw().empty())
        plan.remarks.push_back(fmt::format("The newer backup {} is skipped: {}.", one.label, one.flaw()));
      if (one.full() != backup.full() && one.stop < backup.stop && one.flaw().empty() && is_on_the_way(line_, one) &&
          reach_from(contents(), line_, one.start) >= backup.stop)
        plan.spare_backup = one.label;
    }
    return plan;
  }

  // Includes every record that begins before `position` and is complete within the file that has the last byte before
  // it.
  RecoveryPlan up_to(Lsn position) const {
    const Backup backup = newest_backup([&](const Backup& one) { return one.stop <= position; });
    if (const Lsn reach = reach_from(contents(), line_, backup.start); reach < position) refuse(backup, reach);
    return plan(backup,
                last(Mark::Kind::kAny, backup.stop, position, [&](const Mark& mark) { return mark.lsn < position; }));
  }

 private:
  const RecoveryTarget* target_;
};

// Where a time lies on one path.
struct Place {
  Place(Way on, WallTime time)
      : way(std::move(on)),
        backup(way.newest_backup([&](const Backup& one) { return one.ended <= time; })),
        reach(reach_from(way.contents(), way.line(), backup.start)),
        commits(way.around(time, backup.start, reach)) {
    // A backup's end is known to the second.
    const auto is_later = [&](const Backup& one) {
      return one.ended - std::chrono::seconds(1) > time && one.stop <= reach;
    };
    is_passed = commits.after || (commits.before && commits.before->time == time) ||
                std::ranges::any_of(way.backups(), is_later);
  }

  // The position just after the last commit that the recovery replays, or the backup's end.
  Lsn position() const { return std::max(backup.stop, {commits.before.value_or(Mark{}).lsn.value + 1}); }
  WallTime time() const {
    return commits.before && commits.before->lsn >= backup.stop ? commits.before->time : backup.ended;
  }
  bool is_in_a_leap() const {
    return way.has_restore_between(position(), commits.after ? commits.after->lsn : Lsn{UINT64_MAX});
  }

  RecoveryPlan plan() const {
    if (reach < backup.stop || !is_passed) way.refuse(backup, reach);
    return way.plan(backup, commits.before);
  }

  Way way;
  Backup backup;
  Lsn reach;
  Around commits;
  bool is_passed = false;  // the archive shows that no commit is missing up to that time
};

class Planner {
 public:
  Planner(const Archive& archive, const RecoveryTarget& target) : archive_(archive), target_(target) {
    std::vector<Way> all;
    for (const Line& line : archive.lines) {
      // A timeline above the cluster's own belongs to another cluster.
      if (archive.present.value == 0 || line.timeline <= archive.present) all.emplace_back(archive, line, target);
    }
    for (const Way& way : all) {
      const bool has_own_wal = way.end().known() && timeline_before(way.line(), way.end()) == way.timeline();
      const auto goes_on = [&](const Way& other) {
        return other.timeline() > way.timeline() && other.end() >= way.end() && way.is_part_of(other);
      };
      if (has_own_wal && std::ranges::none_of(all, goes_on)) branches_.push_back(way);
    }
    // A former timeline without a backup cannot be reached, such as that of the time before there was an archive.
    const auto is_out_of_reach = [&, newest = branches_.empty() ? model::Timeline{}
                                                                : branches_.back().timeline()](const Way& way) {
      return way.timeline() != newest && std::ranges::none_of(archive.contents.backups, [&](const Backup& one) {
               return is_on_the_way(way.line(), one);
             });
    };
    std::erase_if(branches_, is_out_of_reach);
  }

  RecoveryPlan plan() const {
    const Way way = chosen_way();
    RecoveryPlan plan = target_.kind == "time"
                            ? to_time_of_this_system(way, model::parse_timestamp(target_.value).value())
                        : target_.kind == "lsn"  ? way.up_to(model::parse_lsn(target_.value).value())
                        : target_.kind == "name" ? to_name(way)
                                                 : to_the_end(way);
    if (archive_.present.value != 0 || target_.on_timeline != 0) return plan;
    for (const Way& other : branches_) {
      if (other.timeline() != plan.line.timeline)
        plan.remarks.push_back(fmt::format("It does not use {}. To recover along that timeline: --timeline {}",
                                           describe(other), other.timeline()));
    }
    return plan;
  }

  Way way_of(model::Timeline timeline) const {
    const auto line = std::ranges::find(archive_.lines, timeline, &Line::timeline);
    return {archive_, line == archive_.lines.end() ? Line{timeline, {}} : *line, target_};
  }

 private:
  Lsn oldest() const { return archive_.contents.backups.empty() ? Lsn{} : archive_.contents.backups.front().start; }

  std::string describe(const Way& way) const {
    const auto commit = way.last_commit(oldest(), way.end());
    return fmt::format("timeline {}{}", way.timeline(),
                       commit ? ", whose last commit was at " + time_text(commit->time) : "");
  }

  [[noreturn]] void ask_for_timeline(const std::string& why, const Way& one, const Way& other) const {
    throw Failure(fmt::format(
        "{}, which can happen after a test restore with archiving enabled. Choose one with --timeline:\n  {}\n  {}",
        why, describe(one), describe(other)));
  }

  Way chosen_way() const {
    const auto is_there = [&](model::Timeline timeline) { return archive_.contents.timelines().contains(timeline); };
    if (target_.on_timeline == 0) return is_there(archive_.present) ? way_of(archive_.present) : newest_way();
    const model::Timeline named{target_.on_timeline};
    if (!is_there(named))
      throw Failure(fmt::format("the repository has no timeline {}: it has {}", named,
                                fmt::join(archive_.contents.timelines(), ", ")));
    return way_of(named);
  }

  // A failover or restore starts its timeline when the previous one has ended. Two timelines that were written to at
  // the same time belong to two clusters, and only the operator knows which is the real one.
  Way newest_way() const {
    if (branches_.empty()) throw Failure("the repository has no WAL for this cluster");
    const Way& newest = branches_.back();
    for (const Way& other : branches_) {
      if (&other == &newest) continue;
      const Lsn fork = fork_of(other.line(), newest.line());
      const auto its_last = other.last_commit(fork, other.end());
      const auto our_first = its_last ? newest.first_commit(fork) : std::nullopt;
      if (its_last && (!our_first || its_last->time > our_first->time))
        ask_for_timeline("two servers archived WAL at the same time", other, newest);
    }
    return newest;
  }

  static Lsn fork_of(const Line& one, const Line& other) {
    Lsn fork{UINT64_MAX};
    for (const Line* line : {&one, &other}) {
      for (const model::HistoryLine& entry : line->history) {
        const Lsn beyond{entry.lsn.value + 1};
        if (timeline_before(one, beyond) != timeline_before(other, beyond)) fork = std::min(fork, entry.lsn);
      }
    }
    return fork.value == UINT64_MAX ? Lsn{} : fork;
  }

  static RecoveryPlan to_the_end(const Way& way) {
    return way.up_to(std::max(way.end(), way.newest_backup([](const Backup&) { return true; }).stop));
  }

  RecoveryPlan to_name(const Way& way) const {
    const auto is_it = [&](const Mark& mark) { return mark.name == target_.value; };
    const auto find_on = [&](const Way& one, Lsn from) {
      return one.last(Mark::Kind::kRestorePoint, from, one.end(), is_it);
    };
    if (const auto point = find_on(way, oldest())) return way.up_to({point->lsn.value + 1});
    for (const Way& other : branches_) {
      if (other.timeline() != way.timeline() && find_on(other, std::max(oldest(), fork_of(way.line(), other.line()))))
        throw Failure(
            fmt::format("restore point '{0}' is on timeline {2}, not on timeline {1}. To recover to it: --timeline {2}",
                        target_.value, way.timeline(), other.timeline()));
    }
    throw Failure(fmt::format(
        "the WAL archive has no restore point named '{}'. If you meant a time, write it as in '2030-05-29 14:32:00+02'",
        target_.value));
  }

  // An upgrade starts a new system identifier, and its rollback returns to this one as it was before.
  void refuse_other_system(WallTime after, WallTime time) const {
    const auto is_between = [&](WallTime ended) { return after < ended && ended <= time; };
    if (target_.of_backup.empty() && std::ranges::any_of(archive_.contents.ends_of_other_systems_backups, is_between))
      throw Failure(
          fmt::format("at {} the cluster ran another major version of PostgreSQL. To recover that data, use `create "
                      "--from-backup --drill --to` on a host that has that version installed",
                      target_.value));
  }

  // The other system may have no backup, and no record tells when the upgrade began.
  void refuse_time_before_return(const RecoveryPlan& plan, WallTime time) const {
    const ArchivedLine line(archive_, plan.line);
    const Lsn end = std::max(plan.backup.stop, {plan.last_record.value + 1});
    const auto returned = line.next_return(end);
    if (!returned || time <= plan.last_commit.value_or(plan.backup.ended) || line.last_commit(end, *returned)) return;
    throw Failure(
        fmt::format("at {} the cluster may have run another major version of PostgreSQL: see `backup list`. To recover "
                    "the data from before that upgrade: --to {}",
                    target_.value, end));
  }

  RecoveryPlan to_time_of_this_system(const Way& way, WallTime time) const {
    const std::vector<Backup>& own = archive_.contents.backups;
    if (own.empty() || own.front().ended > time) refuse_other_system(WallTime::min(), time);
    RecoveryPlan plan = to_time(way, time);
    refuse_other_system(plan.last_commit.value_or(plan.backup.ended), time);
    refuse_time_before_return(plan, time);
    return plan;
  }

  // The time between the last commit that a restore has kept and the first commit after it belongs to the timeline that
  // the restore abandoned.
  RecoveryPlan to_time(const Way& way, WallTime time) const {
    const auto has_backup = [&](const Way& one) {
      return std::ranges::any_of(one.backups(), [&](const Backup& backup) { return backup.ended <= time; });
    };
    const std::optional<Place> own = has_backup(way) ? std::optional<Place>(std::in_place, way, time) : std::nullopt;
    const bool is_in_a_leap = own ? own->is_in_a_leap() : way.has_restore_between({}, way.end());
    std::optional<Place> best;
    for (const Way& other : branches_) {
      if (target_.on_timeline != 0 || !is_in_a_leap || other.timeline() >= way.timeline() || !has_backup(other))
        continue;
      Place place(other, time);
      if (place.is_in_a_leap() || (own && place.time() <= own->time())) continue;
      if (best && best->is_passed && place.is_passed && best->time() != place.time())
        ask_for_timeline("two timelines were written to at that time", best->way, other);
      if (!best || std::pair(place.is_passed, place.time()) > std::pair(best->is_passed, best->time()))
        best = std::move(place);
    }
    if (!best) return (own ? *own : Place(way, time)).plan();
    // That timeline has ended, so no more WAL will come.
    const bool has_ended = !best->is_passed && best->reach >= best->way.end();
    best->is_passed = best->is_passed || has_ended;
    RecoveryPlan plan = best->plan();
    plan.remarks.push_back(fmt::format("That timeline was abandoned by an earlier restore{}.",
                                       has_ended ? ", and the archive has no later commit on it" : ""));
    return plan;
  }

  const Archive& archive_;
  const RecoveryTarget& target_;
  std::vector<Way> branches_;  // the paths that no other continues, the oldest first
};

}  // namespace

std::string RecoveryPlan::says() const {
  const std::string end = !last_record.known()
                              ? fmt::format("the end of that backup, at {}", time_text(backup.ended))
                              : fmt::format("{}, {}", last_record,
                                            last_commit ? "with the last commit at " + time_text(*last_commit)
                                                        : "with no commit after the backup");
  return fmt::format("The recovery uses backup {} and timeline {}, up to {}.{}{}", backup.label, line.timeline, end,
                     remarks.empty() ? "" : "\n", fmt::join(remarks, "\n"));
}

RecoveryPlan plan_recovery(const Archive& archive, const RecoveryTarget& target) {
  return Planner(archive, target).plan();
}

Backup backup_for_standby(const Archive& archive) {
  const RecoveryTarget present;
  const Way way = Planner(archive, present).way_of(archive.present);
  Backup backup = way.newest_backup([](const Backup&) { return true; });
  if (const std::string gap = gap_after(archive.contents, way.line(), backup); !gap.empty())
    throw Failure(fmt::format("the WAL archive is missing {}, which is needed after backup {}", gap, backup.label));
  return backup;
}

Words tablespaces_made_by(const Archive& archive, const RecoveryPlan& plan) {
  const ArchivedLine line(archive, plan.line);
  const Lsn end = std::max(plan.backup.stop, {plan.last_record.value + 1});
  Words paths;
  for (Lsn at = archive.contents.start_of(plan.backup.start); at < end; at = archive.contents.after(at)) {
    for (const Mark& mark : line.marks(at, Mark::Kind::kNewTablespace)) {
      // One without a path lies inside pg_tblspc.
      if (mark.lsn >= plan.backup.start && mark.lsn < end && !mark.name.empty()) paths.push_back(mark.name);
    }
  }
  return paths;
}

WrittenPlan written(const RecoveryPlan& plan) {
  WrittenPlan passed{.backup = plan.backup.label,
                     .bytes = plan.backup.bytes,
                     .backup_start = plan.backup.start.value,
                     .backup_stop = plan.backup.stop.value,
                     .timeline = plan.line.timeline.value,
                     .last_record = plan.last_record.value,
                     .last_commit = plan.last_commit ? time_text(*plan.last_commit) : "",
                     .highest_number = plan.highest_number.value,
                     .says = plan.says(),
                     .spare_backup = plan.spare_backup,
                     .version = plan.version,
                     .tablespaces = plan.backup.tablespaces,
                     .new_tablespaces = plan.new_tablespaces};
  for (const model::HistoryLine& entry : plan.line.history)
    passed.history.push_back({entry.timeline.value, entry.lsn.value});
  return passed;
}

RecoveryPlan plan_from(const WrittenPlan& passed) {
  RecoveryPlan plan{
      {.label = passed.backup, .start = {passed.backup_start}, .stop = {passed.backup_stop}, .bytes = passed.bytes},
      {{passed.timeline}, {}},
      {passed.last_record},
      model::parse_timestamp(passed.last_commit),
      {passed.highest_number}};
  plan.spare_backup = passed.spare_backup;
  plan.version = passed.version;
  plan.backup.tablespaces = passed.tablespaces;
  plan.new_tablespaces = passed.new_tablespaces;
  for (const auto& entry : passed.history)
    plan.line.history.push_back({.timeline = {static_cast<std::uint32_t>(entry.at(0))}, .lsn = {entry.at(1)}});
  return plan;
}

}  // namespace matriarch::operations
