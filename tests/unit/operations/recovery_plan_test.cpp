#include "operations/steps/restore/recovery_plan.hpp"

#include <gmock/gmock.h>

#include <random>

#include "model/timestamp.hpp"
#include "operations/steps/backup/archived_line.hpp"
#include "postgres/formats/wal_file.hpp"

namespace matriarch::operations {
namespace {

using testing::HasSubstr;

constexpr std::uint64_t kFile = 16U << 20U;

model::WallTime minute(int number) {
  return model::WallTime(std::chrono::minutes(number));
}

// A repository, written as its cluster lives. Times are minutes.
class Chronicle {
 public:
  Chronicle() { back_up("first", 0); }

  model::Lsn commit(int time) { return write({.time = minute(time)}); }
  void name_point(const std::string& name) { write({.name = name}); }
  // Returns the name of the file that is archived by that.
  std::string end_file() {
    std::string name = postgres::wal_file_name(line_.timeline, at_, kFile);
    contents.wal_files.insert(name);
    for (const Mark& mark : written_) {
      if (mark.lsn.value / kFile == at_.value / kFile) files_[name].push_back(mark);
    }
    at_ = {(at_.value / kFile + 1) * kFile + 0x28};
    return name;
  }
  void back_up(const std::string& label, int time) {
    const model::Lsn start = write({});
    contents.backups.push_back({label, "full", minute(time), line_.timeline, start, at_});
    end_file();
  }
  void branch(std::uint32_t timeline, model::Lsn after, const std::string& reason = "after LSN") {
    at_ = {after.value + 0x100};
    std::erase_if(written_, [&](const Mark& mark) { return mark.lsn >= at_; });
    line_.history.push_back({.timeline = line_.timeline, .lsn = at_, .reason = reason});
    line_.timeline = {timeline};
    lines_.push_back(line_);
  }
  // Another server begins with a copy, and goes its own way.
  void drill(std::uint32_t timeline, model::Lsn after, int time) {
    const auto own = std::tuple(line_, at_, written_);
    branch(timeline, after, "no recovery target specified");
    commit(time);
    end_file();
    std::tie(line_, at_, written_) = own;
  }

  Archive archive(bool has_cluster) const {
    const auto read = [this](const Words& names, Mark::Kind kind) {
      std::vector<Mark> marks = files_.contains(names[0]) ? files_.at(names[0]) : std::vector<Mark>();
      std::erase_if(marks, [&](const Mark& mark) {
        return (kind == Mark::Kind::kCommit && mark.time == model::WallTime()) ||
               (kind == Mark::Kind::kRestorePoint && mark.name.empty());
      });
      return marks;
    };
    return {contents, lines_, has_cluster ? line_.timeline : model::Timeline{}, read};
  }

  // "BACKUP TIMELINE MINUTE", or the refusal.
  std::string plan(const RecoveryTarget& target, bool has_cluster = true) const {
    try {
      const RecoveryPlan found = plan_from(written(plan_recovery(archive(has_cluster), target)));
      return fmt::format(
          "{} {} {}", found.backup.label, found.line.timeline,
          found.last_commit ? std::to_string(found.last_commit->time_since_epoch() / std::chrono::minutes(1)) : "-");
    } catch (const Failure& refusal) {
      return refusal.what();
    }
  }
  std::string plan_for(int time, bool has_cluster = true) const {
    return plan({"time", model::format_timestamp(minute(time))}, has_cluster);
  }

  Contents contents;

 private:
  model::Lsn write(Mark mark) {
    mark.lsn = std::exchange(at_, {at_.value + 0x100});
    return written_.emplace_back(mark).lsn;
  }

  Line line_{{1}, {}};
  std::vector<Line> lines_{line_};
  model::Lsn at_{2 * kFile + 0x28};
  std::vector<Mark> written_;
  std::map<std::string, std::vector<Mark>> files_;
};

TEST(RecoveryPlan, StretchesAreWhatCanBeReached) {
  Chronicle cluster;
  cluster.commit(2);
  cluster.end_file();
  cluster.commit(4);
  cluster.contents.wal_files.erase(cluster.end_file());
  cluster.back_up("second", 6);
  const model::Lsn before_upgrade = cluster.commit(8);
  cluster.end_file();
  cluster.branch(2, before_upgrade, "no recovery target specified");
  cluster.contents.timelines_after_other_system = {{2}};
  for (const int time : {12, 14}) cluster.commit(time);
  cluster.end_file();
  const Archive archive = cluster.archive(true);
  const auto stretches = stretches_of(archive, archive.lines.back(), {});
  ASSERT_EQ(stretches.size(), 3U);
  for (int time = 0; time < 14; ++time) {
    const bool is_listed = std::ranges::any_of(stretches, [&](const Stretch& one) {
      return model::parse_timestamp(one.from) <= minute(time) &&
             (one.to.empty() || minute(time) <= model::parse_timestamp(one.to));
    });
    const std::string plan = cluster.plan_for(time);
    EXPECT_EQ(is_listed, time <= 2 || (time >= 6 && time <= 8) || time >= 12) << time;
    EXPECT_EQ(is_listed, plan.starts_with("first") || plan.starts_with("second")) << plan;
  }
}

TEST(RecoveryPlan, ATimeIsTheLastCommitBeforeItOrTheBackupsEnd) {
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    Chronicle cluster;
    std::vector<std::string> expected;
    std::string backup = "first", last = "-";
    for (int time = 1; time < 60; ++time) {
      if (const auto what = random() % 12; what < 4)
        cluster.commit(time), last = std::to_string(time);
      else if (what == 4)
        cluster.back_up(backup = "b" + std::to_string(time), time), last = "-";
      else if (what < 9)
        cluster.end_file();
      expected.push_back(fmt::format("{} 1 {}", backup, last));
    }
    cluster.commit(60);
    cluster.end_file();
    for (int time = 1; time < 60; ++time)
      ASSERT_EQ(cluster.plan_for(time), expected[static_cast<std::size_t>(time - 1)])
          << "seed " << seed << ", minute " << time;
  }
}

TEST(RecoveryPlan, NeverEndsShortOfTheTarget) {
  Chronicle cluster;
  cluster.commit(10);
  cluster.end_file();
  EXPECT_THROW(plan_recovery(cluster.archive(true), {"time", model::format_timestamp(minute(15))}), BeyondArchive);
  cluster.commit(20);
  const std::string lost = cluster.end_file();
  cluster.commit(30);
  cluster.end_file();
  EXPECT_EQ(cluster.plan({}), "first 1 30");
  cluster.contents.wal_files.erase(lost);
  for (const std::string& said : {cluster.plan({}), cluster.plan_for(15), cluster.plan({"lsn", "0/5000100"})})
    EXPECT_THAT(said, testing::AllOf(HasSubstr("is missing " + lost), HasSubstr("--to 0/4000000")));
  EXPECT_EQ(cluster.plan({"lsn", "0/4000000"}), "first 1 10");
  EXPECT_THAT(cluster.plan_for(-1), HasSubstr("before the oldest backup"));
}

TEST(RecoveryPlan, ADamagedBackupIsUsedOnlyWhenItIsNamed) {
  Chronicle cluster;
  cluster.back_up("damaged", 5);
  cluster.commit(10);
  cluster.end_file();
  cluster.contents.backups.back().has_damaged_pages = true;
  EXPECT_EQ(cluster.plan({}), "first 1 10");
  EXPECT_EQ(backup_for_standby(cluster.archive(true)).label, "first");
  cluster.contents.backups.front().lacks = "manifest";
  EXPECT_THAT(cluster.plan({}), HasSubstr("--backup damaged"));
  EXPECT_EQ(cluster.plan({.of_backup = "damaged"}), "damaged 1 10");
}

TEST(RecoveryPlan, ATimeThatARestoreHasGivenUpIsReached) {
  Chronicle cluster;
  const model::Lsn early = cluster.commit(10);
  cluster.commit(20);
  cluster.name_point("release");
  cluster.commit(30);
  cluster.end_file();
  cluster.branch(2, early);
  cluster.commit(40);
  cluster.commit(50);
  cluster.end_file();
  cluster.branch(3, early);
  cluster.commit(60);
  cluster.commit(70);
  cluster.end_file();
  for (const bool has_cluster : {true, false}) {
    EXPECT_EQ(cluster.plan_for(15, has_cluster), "first 3 10");
    EXPECT_EQ(cluster.plan_for(25, has_cluster), "first 1 20");
    EXPECT_EQ(cluster.plan_for(35, has_cluster), "first 1 30");
    EXPECT_EQ(cluster.plan_for(45, has_cluster), "first 2 40");
    EXPECT_EQ(cluster.plan_for(65, has_cluster), "first 3 60");
    EXPECT_EQ(cluster.plan({}, has_cluster), "first 3 70");
  }
  EXPECT_THAT(cluster.plan({"name", "release"}), HasSubstr("--timeline 1"));
  EXPECT_EQ(cluster.plan({"name", "release", 1}), "first 1 20");
  EXPECT_THAT(cluster.plan({"name", "relaese"}), HasSubstr("no restore point named"));
}

TEST(RecoveryPlan, ATimeOfAnotherMajorVersionIsNotReplaced) {
  Chronicle cluster;
  cluster.commit(10);
  cluster.commit(30);  // after the rollback of an upgrade
  cluster.commit(40);
  cluster.end_file();
  cluster.contents.ends_of_other_systems_backups = {minute(-10), minute(20)};
  EXPECT_THAT(cluster.plan_for(-20), HasSubstr("before the oldest backup"));
  EXPECT_THAT(cluster.plan_for(-5), HasSubstr("another major version"));
  EXPECT_EQ(cluster.plan_for(15), "first 1 10");
  EXPECT_THAT(cluster.plan_for(25), HasSubstr("another major version"));
  EXPECT_EQ(cluster.plan_for(35), "first 1 30");
}

TEST(RecoveryPlan, AForeignTimelineIsNeverFollowedUnasked) {
  Chronicle cluster;
  const model::Lsn early = cluster.commit(10);
  cluster.end_file();
  cluster.drill(2, early, 15);
  cluster.commit(20);
  cluster.commit(30);
  cluster.end_file();
  EXPECT_EQ(cluster.plan({}), "first 1 30");
  EXPECT_EQ(cluster.plan_for(17), "first 1 10");
  EXPECT_THAT(cluster.plan({}, false), HasSubstr("two servers archived WAL at the same time"));
  EXPECT_EQ(cluster.plan({.on_timeline = 1}, false), "first 1 30");
  EXPECT_THAT(cluster.plan({.on_timeline = 7}), HasSubstr("no timeline 7"));
}

TEST(RecoveryPlan, ATimelineOfBeforeTheArchiveIsNoRival) {
  Chronicle cluster;
  const model::Lsn fork = cluster.commit(1);
  cluster.commit(50);
  cluster.end_file();
  cluster.contents.backups.clear();
  cluster.branch(2, fork, "no recovery target specified");
  cluster.back_up("second", 10);
  cluster.commit(20);
  cluster.end_file();
  EXPECT_EQ(cluster.plan({}, false), "second 2 20");
}

TEST(RecoveryPlan, AFailoverIsFollowedWithoutAQuestion) {
  Chronicle cluster;
  const model::Lsn confirmed = cluster.commit(10);
  cluster.commit(11);
  cluster.end_file();
  cluster.branch(2, confirmed, "no recovery target specified");
  cluster.commit(20);
  cluster.end_file();
  EXPECT_EQ(cluster.plan({}, false), "first 2 20");
  EXPECT_EQ(cluster.plan_for(15), "first 2 10");
}

}  // namespace
}  // namespace matriarch::operations
