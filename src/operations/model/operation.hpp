// A long operation as a value: what was asked for, how far it is, and what the members have reported on the way.
#pragma once

#include <variant>

#include "operations/model/upgrade_steps.hpp"

namespace matriarch::operations {

// kCheck changes nothing. kTurning asks the members whether there is a way back, and which.
BOOST_DEFINE_ENUM_CLASS(Way, kCheck, kForward, kTurning, kBack, kBackToKept)

// A kind's table says what its phases do, and in which order.
BOOST_DEFINE_ENUM_CLASS(Phase, kCheck, kRoll, kPrepare, kPause, kCheckpoint, kPauseClients, kStop, kHold, kRestore,
                        kLook, kArchiver, kEndRecovery, kUpgrade, kUpgradeStandbys, kExchange, kReset, kStartPrimary,
                        kRestoreStandbys, kStartStandbys, kResumeClients, kArchive, kArchiveKept, kEmpty, kCopy, kEnrol,
                        kAnalyze, kExtensions, kClean, kBackup, kDecide, kEmptyKept, kCopyKept, kPrepareLate, kLate,
                        kUndo, kResume, kStart, kKeep, kConfigure, kSurvey, kJudge, kSchedule, kVerify, kOffer, kStore,
                        kAdopt, kAdd, kReserve, kReach, kCross, kDrop, kStay)

// It waits for a decision that its plan has, or was stopped by a failure or the operator.
BOOST_DEFINE_ENUM_CLASS(State, kRunning, kWaits, kStopped, kEnded)

struct RollingRestart {
  std::string to;     // a minor version, as in 15.7: members that run it are done. Empty: a plain restart
  std::string since;  // members that were restarted after this time are done
  Words seen;
  Texts started_before;  // who was due at the first look -> when its server had started
  Words done;
  std::string current;
  bool hands_over = false;
  Words plan;
};
BOOST_DESCRIBE_STRUCT(RollingRestart, (), (to, since, seen, started_before, done, current, hands_over, plan))

// Of those that recover from the repository.
struct Recovering {
  Aim aim;
  std::string member;  // whose host it happens on
  std::string beyond;  // why the archive does not reach the target
};
BOOST_DESCRIBE_STRUCT(Recovering, (), (aim, member, beyond))

// With aim.directory, beside the cluster.
struct Restore : Recovering {
  std::string kept_in;
  Reached reached;
  Words warnings;
  bool has_moved_data = false, may_be_promoted = false;  // both are noted before a member is asked for it
  bool removes = false;                                  // what an earlier one has made beside the cluster
};
BOOST_DESCRIBE_STRUCT(Restore, (Recovering), (kept_in, reached, warnings, has_moved_data, may_be_promoted, removes))

struct MajorUpgrade : UpgradeFacts {
  bool has_backups = false;
  std::string obstacles;
  Words losses, afterwards;
  std::string stopped_at, system_id;
  std::map<std::string, UpgradedStandby> standbys;
  ServerFacts source;
  bool has_statistics = false, damage = false;
  // Each is noted before a member is asked for it.
  bool store_is_reset = false, may_have_run = false, has_served = false, kept_is_given_up = false;
  // As the members report on the way back.
  bool has_run = false, never_ran = false, primary_runs = false;
  Words newest;  // who has the newest data
};
BOOST_DESCRIBE_STRUCT(MajorUpgrade, (UpgradeFacts),
                      (has_backups, obstacles, losses, afterwards, stopped_at, system_id, standbys, source,
                       has_statistics, damage, store_is_reset, may_have_run, has_served, kept_is_given_up, has_run,
                       never_ran, primary_runs, newest))

BOOST_DEFINE_ENUM_CLASS(BackupPurpose, kTake, kTakeIfDue, kList, kVerify, kSetUp)

struct BackupRun : Recovering {
  BackupPurpose purpose = BackupPurpose::kTake;
  std::string type;  // empty: full if one is due, else diff
  // Of the members' files.
  std::int64_t revision = 0;
  std::string newest_file;  // who has ours of that revision
  Words lacking;
  // Of the last survey.
  std::string looked_at, occasion, doubt, unread;
  // Of taking one.
  bool takes = false;
  Words sources;  // that are still to be tried
  Options lent;
  Taken taken;
  std::string mishap;  // of the last source, or of the trial
  // Of a setup.
  std::string stanza, place;
  bool needs_restart = false, is_first = false, has_backups = false, has_retention = false, has_new_file = false;
};
BOOST_DESCRIBE_STRUCT(BackupRun, (Recovering),
                      (purpose, type, revision, newest_file, lacking, looked_at, occasion, doubt, unread, takes,
                       sources, lent, taken, mishap, stanza, place, needs_restart, is_first, has_backups, has_retention,
                       has_new_file))

struct Rotation {
  Words users, without;
  std::int64_t timeout_ms = 0;
  bool allow_plain_http = false, has_chosen_password = false;
  Words taking_part;  // whoever has answered once
  Words fresh;        // the users whose rotation is this one
  Words obstacles, by_hand;
};
BOOST_DESCRIBE_STRUCT(Rotation, (),
                      (users, without, timeout_ms, allow_plain_http, has_chosen_password, taking_part, fresh, obstacles,
                       by_hand))

struct StoreMove {
  std::string from, to;  // the sections of the members' files
  std::string system_id;
  std::string readers;  // that the former store may have
  Words ours, by_hand;  // whose files are still to be changed
  Words troubles;       // that were told
  bool may_be_closed = false;
};
BOOST_DESCRIBE_STRUCT(StoreMove, (), (from, to, system_id, readers, ours, by_hand, troubles, may_be_closed))

// A member's last answer to a request that changes something. Status 0: there was none.
struct Answered {
  unsigned status = 0;
  std::string text;
};
BOOST_DESCRIBE_STRUCT(Answered, (), (status, text))

struct Progress {
  std::string id, actor;
  std::int64_t began = 0;       // seconds since 1970; it names the copies that are kept
  std::int64_t resumed_ms = 0;  // the same for the operator's last word

  State state = State::kRunning;
  Way way = Way::kCheck;
  std::optional<Phase> phase;      // nothing: before the first of its way
  std::string row;                 // empty: before the first of its phase
  std::int64_t sequence = 0;       // counts the rows that were begun
  std::int64_t endings = 0;        // when it grows, the members end the steps that they have begun
  std::optional<Phase> turned_at;  // where it would go forward again

  std::string primary;
  bool without_primary = false;  // then `primary` stands in for one
  Texts members;                 // their APIs; only where the operation needs every member
  Words late;                    // they were silent, and it was safe to leave their part for later
  Words unstarted;               // it has waited for them to start, and given that up
  model::Lsn checkpoint;         // at which the primary has stopped
  bool starts_in_pause = false;

  // The operator's wishes.
  bool finishes = false, accepts_loss = false, is_dry_run = false;
  bool is_attached = false;  // no agent drives it

  std::string driver, runner, beat_at;  // who drives, what the members obey, and when the lease was renewed

  // For the operator.
  std::string doing;    // in place of the phase's sentence
  std::string stopped;  // why it does not move, in one line
  Words missing;        // whose return it waits for, or the standbys whose failure has stopped it
  std::string cause;    // of a way back that nobody has asked for
  std::string failure;
  std::string refusal;         // of the last wish to go back
  std::string stopped_before;  // it stays stopped for that, if the wish is refused
  bool needs_consent = false;
  int exit_code = 0;
  bool was_seen = false;  // its end, by a command
  std::int64_t said = 0;  // counts the lines, of which only the last are kept
  Words lines;
  Texts progress;                 // of each member's step
  std::int64_t seconds_left = 0;  // 0: not known
  std::map<std::string, Answered> answers;
};
BOOST_DESCRIBE_STRUCT(Progress, (),
                      (id, actor, began, resumed_ms, state, way, phase, row, sequence, endings, turned_at, primary,
                       without_primary, members, late, unstarted, checkpoint, starts_in_pause, finishes, accepts_loss,
                       is_dry_run, is_attached, driver, runner, beat_at, doing, stopped, missing, cause, failure,
                       refusal, stopped_before, needs_consent, exit_code, was_seen, said, lines, progress, seconds_left,
                       answers))

// What a member tells of one of its database users (POST /matriarch/logins). Passwords are told by their marks.
struct UserOfMember {
  Words sections, streams;
  std::string obstacle, next, stored;
  bool server_has_next = false;
};
BOOST_DESCRIBE_STRUCT(UserOfMember, (), (sections, streams, obstacle, next, stored, server_has_next))

// Secrets, and what is too long for the store. Only its driver has it, so the phases that use it begin anew with the
// next.
struct Unwritten {
  std::string secret;  // a chosen password, or that of a new embedded store
  Texts passwords;
  std::map<std::string, std::map<std::string, UserOfMember>> logins;
  Words repository_options;  // NAME=VALUE
  Texts environment;
  Options options;  // of the backup tool, or of the next store
  bool has_own_next_store = false;
  PrimaryFacts primary;
  Survey survey;
  Words lines;  // only for the operator who drives
};

struct Operation : Progress {
  using Kind = std::variant<RollingRestart, Restore, MajorUpgrade, BackupRun, Rotation, StoreMove>;
  Kind kind;
  Unwritten unwritten;

  Operation() = default;
  explicit Operation(Kind of) : kind(std::move(of)) {}

  // The command's: "restore", "store move".
  std::string name() const;
  bool goes_back() const { return way == Way::kBack || way == Way::kBackToKept; }
  bool only_checks() const { return way == Way::kCheck || way == Way::kTurning; }
  Words all() const;
  Words standbys() const;
  // "{matriarch}" in a line stands for the way in which the reader calls the program.
  void say(const std::string& line);
};

// Without what a tool quotes of its requests, and no longer than a record bears.
std::string fit_for_record(std::string text);
std::string first_line(const std::string& text);
bool has(const Words& words, const std::string& word);
Words without(Words words, const Words& others);

}  // namespace matriarch::operations
