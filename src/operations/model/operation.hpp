// An operation as a value: what was requested, how far it has got, and what the members have reported so far.
#pragma once

#include <variant>

#include "operations/model/import_steps.hpp"
#include "operations/model/secret_steps.hpp"
#include "operations/model/site_steps.hpp"
#include "operations/model/upgrade_steps.hpp"

namespace matriarch::operations {

// The directions of a state machine. kCheck comes first and changes nothing; kForward does the work. kTurning asks the
// members whether a rollback is possible, and which one: kBack undoes the work, and kBackToKept promotes the standby
// that an upgrade has kept back.
BOOST_DEFINE_ENUM_CLASS(Way, kCheck, kForward, kTurning, kBack, kBackToKept)

// Each kind's state machine defines what its phases do, and in which order.
BOOST_DEFINE_ENUM_CLASS(Phase, kCheck, kRoll, kPrepare, kPause, kCheckpoint, kPauseClients, kStop, kHold, kRestore,
                        kLook, kArchiver, kEndRecovery, kUpgrade, kUpgradeStandbys, kExchange, kReset, kStartPrimary,
                        kRestoreStandbys, kStartStandbys, kResumeClients, kArchive, kArchiveKept, kEmpty, kCopy, kEnrol,
                        kAnalyze, kExtensions, kClean, kBackup, kDecide, kEmptyKept, kCopyKept, kPrepareLate, kLate,
                        kUndo, kResume, kStart, kKeep, kConfigure, kSurvey, kJudge, kSchedule, kVerify, kOffer, kStore,
                        kAdopt, kAdd, kReserve, kReach, kCross, kDrop, kStay)

// kWaits: for a planned decision by the operator. kStopped: by a failure, or by the operator.
BOOST_DEFINE_ENUM_CLASS(State, kRunning, kWaits, kStopped, kEnded)

struct RollingRestart {
  std::string to;     // a minor version, as in 15.7: members that run it are done. Empty: a plain restart
  std::string since;  // members that were restarted after this time are done
  Words seen;
  Texts started_before;  // each member that was due at the first check -> when its server had started
  Words done;
  std::string current;
  bool hands_over = false;
  Words plan;
};
BOOST_DESCRIBE_STRUCT(RollingRestart, (), (to, since, seen, started_before, done, current, hands_over, plan))

// What a restore and a restore test have in common: both recover data from the repository.
struct Recovering {
  Aim aim;
  std::string member;  // on whose host the recovery runs
  std::string beyond;  // why the archive does not reach the target
};
BOOST_DESCRIBE_STRUCT(Recovering, (), (aim, member, beyond))

// An in-place restore or, if aim.directory is set, a restore to a temporary instance in that directory.
struct Restore : Recovering {
  std::string kept_in;
  Reached reached;
  Words warnings;
  bool has_moved_data = false, may_be_promoted = false;  // both are recorded before the step is requested
  bool removes = false;                                  // only remove an earlier temporary instance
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
  // Each is set in the record before the step is requested, so that a rollback knows what may have happened.
  bool store_is_reset = false, may_have_run = false, has_served = false, kept_is_given_up = false;
  // What the members report during a rollback: whether the new server has run, and whether the old one is still
  // running.
  bool has_run = false, never_ran = false, primary_runs = false;
  Words newest;  // the members with the newest data
};
BOOST_DESCRIBE_STRUCT(MajorUpgrade, (UpgradeFacts),
                      (has_backups, obstacles, losses, afterwards, stopped_at, system_id, standbys, source,
                       has_statistics, damage, store_is_reset, may_have_run, has_served, kept_is_given_up, has_run,
                       never_ran, primary_runs, newest))

BOOST_DEFINE_ENUM_CLASS(BackupPurpose, kTake, kTakeIfDue, kList, kVerify, kSetUp, kExpire)

struct BackupRun : Recovering {
  BackupPurpose purpose = BackupPurpose::kTake;
  std::string type;  // empty: full if one is due, else diff
  // What the comparison of the members' pgBackRest files has found.
  std::int64_t revision = 0;
  std::string newest_file;  // a member whose file we have written, with that revision
  Words lacking;
  // What the last inspection of the repository has found.
  std::string looked_at, occasion, doubt, unread;
  // While a backup is taken.
  bool takes = false;
  Words sources;  // the members that can still be backed up; the first is tried
  Options lent;
  Taken taken;
  std::string mishap;  // why the backup from the last source failed, or why the restore test did
  // Only for `backup setup`.
  std::string stanza, place;
  bool needs_restart = false, is_first = false, has_backups = false, has_retention = false, has_new_file = false;
  bool allow_plain_http = false;
  std::string oldest_kept;  // only for `backup expire`
};
BOOST_DESCRIBE_STRUCT(BackupRun, (Recovering),
                      (purpose, type, revision, newest_file, lacking, looked_at, occasion, doubt, unread, takes,
                       sources, lent, taken, mishap, stanza, place, needs_restart, is_first, has_backups, has_retention,
                       has_new_file, allow_plain_http, oldest_kept))

struct Rotation {
  Words users, without;
  std::int64_t timeout_ms = 0;
  bool allow_plain_http = false, has_chosen_password = false;
  Words taking_part;  // every member that has replied at least once
  Words fresh;        // the users that get a new password in this run
  Words obstacles, by_hand;
};
BOOST_DESCRIBE_STRUCT(Rotation, (),
                      (users, without, timeout_ms, allow_plain_http, has_chosen_password, taking_part, fresh, obstacles,
                       by_hand))

// A rotation of all secrets that a removed host knows. An earlier run's progress is read from the members' files.
struct Renewal : Rotation {
  bool only_finishes = false;  // only remove the old CA and secret that an earlier run has left
  bool has_api_password = false, has_store_secret = false, has_console_password = false;
  bool store_has_authority = false;
  std::string authority;                // the mark of the newest CA; empty if the cluster has no CA of its own
  Words lost_poolers;                   // the roles of poolers on the hosts of former members
  Words stores_behind, routers_behind;  // those that lack the newest CA or secret
  Words unrenewed;
};
BOOST_DESCRIBE_STRUCT(Renewal, (Rotation),
                      (only_finishes, has_api_password, has_store_secret, has_console_password, store_has_authority,
                       authority, lost_poolers, stores_behind, routers_behind, unrenewed))

struct StoreMove {
  std::string from, to;  // the sections of the members' files
  std::string system_id;
  std::string readers;  // the programs that may be reading the old store
  Words ours, by_hand;  // whose files are still to be changed: by their agents, or by the operator
  Words troubles;       // the errors that the operator has already been shown
  bool may_be_closed = false;
};
BOOST_DESCRIBE_STRUCT(StoreMove, (), (from, to, system_id, readers, ours, by_hand, troubles, may_be_closed))

// kCut makes the inactive side writable. kCallOff reopens the previous side after a cutover has failed.
BOOST_DEFINE_ENUM_CLASS(ImportTask, kCopy, kFollow, kCut, kCallOff, kFinish)

struct Import : ImportPlan {
  ImportTask task = ImportTask::kCopy;
  Side open = Side::kSource;  // the only side that may be opened
  bool has_password = false;  // this cluster has saved it; until then, neither side is changed
  bool was_cut = false;
  bool must_turn = false;  // replication still runs towards the writable side
  bool without_source = false;
  int failures = 0;  // in this task
  Words obstacles;   // during the check
  // During a cutover.
  std::string proof, move_clients;
  Words without_standbys, copy_anew;
  bool may_have_moved = false;  // recorded before the user's command runs
  int cuts_tried = 0;
  std::string no_cut;  // why the last cutover was refused or cancelled
  // For `status`: why the inactive side is not replicating, that it was written to, and why both sides are blocked.
  std::string stalled, strays, shut;
};
BOOST_DESCRIBE_STRUCT(Import, (ImportPlan),
                      (task, open, has_password, was_cut, must_turn, without_source, failures, obstacles, proof,
                       move_clients, without_standbys, copy_anew, may_have_moved, cuts_tried, no_cut, stalled, strays,
                       shut))

// Moves the primary to the other site. The record is in the store of the site that gives up the primary.
struct SiteMove {
  bool may_lose_slots = false;
  std::uint32_t timeline = 0;
  model::Lsn written;  // before the stop
  // of the other site, which is promoted with this term, or gives up the promotion with its next
  std::int64_t term = 0;
  std::string via;             // the member of the other site that is asked; empty: all are
  Words followers;             // its members that must get the shutdown checkpoint, the leader first
  std::int64_t closed_ms = 0;  // since 1970
  bool is_released = false;    // recorded before the other site is promoted
  bool has_taken_over = false;
};
BOOST_DESCRIBE_STRUCT(SiteMove, (),
                      (may_lose_slots, timeline, written, term, via, followers, closed_ms, is_released, has_taken_over))

// Makes this site replicate from the other site again, by whatever means are needed.
struct SiteFollow : UpgradeFacts {
  Addresses source;
  std::uint32_t timeline = 0;  // of the other site's primary
  Words without;               // members that are not checked for commits that only they have
  bool had_primary = false;    // and has not replicated from the other site since
  bool may_have_own_commits = false;
  ServerFacts system;  // of that primary, if its system identifier differs from this site's
};
BOOST_DESCRIBE_STRUCT(SiteFollow, (UpgradeFacts),
                      (source, timeline, without, had_primary, may_have_own_commits, system))

// A member's last answer to a request that changes something. Status 0: there was none.
struct Answered {
  unsigned status = 0;
  std::string text;
};
BOOST_DESCRIBE_STRUCT(Answered, (), (status, text))

// ---- What every operation has. Each field's name is its key in the record (driver/record.cpp). ----

struct Identity {
  std::string id, actor;
  std::int64_t began = 0;       // in seconds since 1970; copies of the data that are kept are named after it
  std::int64_t resumed_ms = 0;  // when the operator last submitted, resumed, stopped or rolled it back; since 1970
};
BOOST_DESCRIBE_STRUCT(Identity, (), (id, actor, began, resumed_ms))

// Where the operation is in its state machine.
struct Position {
  State state = State::kRunning;
  Way way = Way::kCheck;
  std::optional<Phase> phase;      // empty: before the first phase of its Way
  std::string row;                 // empty: before the first row of its phase
  std::int64_t sequence = 0;       // counts the rows that were begun
  std::int64_t endings = 0;        // when it increases, the members abort their running steps
  std::optional<Phase> turned_at;  // the phase at which it left kForward, and would continue
};
BOOST_DESCRIBE_STRUCT(Position, (), (state, way, phase, row, sequence, endings, turned_at))

// Who takes part, and what has become of their servers.
struct Participants {
  std::string primary;
  bool without_primary = false;  // the cluster had none, and `primary` is the member that stands in for one
  Texts members;                 // each member's API URL; empty for a rolling restart or a rotation
  Words late;                    // unreachable members whose steps could safely be postponed
  Words unstarted;               // members that did not stream in time, and are no longer waited for
  model::Lsn checkpoint;         // at which the primary has stopped
  bool starts_in_pause = false;  // the primary starts as the primary, and not as a standby that is then promoted
};
BOOST_DESCRIBE_STRUCT(Participants, (),
                      (primary, without_primary, members, late, unstarted, checkpoint, starts_in_pause))

// The options that the operator has given.
struct Choices {
  bool finishes = false;      // it does not wait for a decision
  bool accepts_loss = false;  // a rollback may lose commits
  bool is_dry_run = false;
  bool is_attached = false;  // the coordinator is the operator's command, not an agent
};
BOOST_DESCRIBE_STRUCT(Choices, (), (finishes, accepts_loss, is_dry_run, is_attached))

// What `status` shows.
struct StatusLine {
  std::string doing;    // shown in place of the phase's sentence
  std::string stopped;  // why it is not advancing, in one line; after its end, why it failed
  Words missing;        // the members whose return it waits for, or the standbys whose failure has stopped it
  Texts offers;         // the commands that an idle operation is waiting for, each with its effect
};
BOOST_DESCRIBE_STRUCT(StatusLine, (), (doing, stopped, missing, offers))

// The operation's output for the operator.
struct Transcript {
  std::int64_t said = 0;  // counts all lines, so that a reader can ask for those that it has not seen
  Words lines;            // only the last are kept

  // "{matriarch}" in a line stands for the command with which the reader invokes the program.
  void say(const std::string& line);
  // The number of the first line that is kept. They count from 0.
  std::int64_t first_kept() const { return said - std::ssize(lines); }
  Words lines_from(std::int64_t number) const;
};
BOOST_DESCRIBE_STRUCT(Transcript, (), (said, lines))

// ---- What an operation has only in one state. Each of these is empty otherwise. ----

// While it has a coordinator.
struct DriverLease {
  std::string driver;   // a member's name, or where a command runs
  std::string runner;   // the token of this coordinator and row; members run only steps that carry it
  std::string beat_at;  // when the record was last written; kept when the coordinator gives up the record
};
BOOST_DESCRIBE_STRUCT(DriverLease, (), (driver, runner, beat_at))

// After a failure.
struct Trouble {
  std::string cause;    // the failure that caused an automatic rollback; empty if the operator requested it
  std::string failure;  // the failure with which it stopped or ended
};
BOOST_DESCRIBE_STRUCT(Trouble, (), (cause, failure))

// After a rollback was attempted, because of a failure or --rollback. The operator's next request clears this.
struct RollbackAttempt {
  std::string refusal;         // why no rollback is possible
  std::string stopped_before;  // why it was stopped before --rollback; after a refusal it stops for that reason again
  bool needs_consent = false;  // a rollback is possible if the operator accepts the losses in `refusal`
};
BOOST_DESCRIBE_STRUCT(RollbackAttempt, (), (refusal, stopped_before, needs_consent))

// After the operation has ended, or a row has already decided its exit code.
struct Ending {
  int exit_code = 0;
  bool was_seen = false;  // the operator has been shown the outcome, so the record may be removed
};
BOOST_DESCRIBE_STRUCT(Ending, (), (exit_code, was_seen))

// While members are running its steps, or after they have replied.
struct MemberNews {
  Texts progress;                 // of the step that each member runs now
  std::int64_t seconds_left = 0;  // an estimate; 0: not known
  std::map<std::string, Answered> answers;
};
BOOST_DESCRIBE_STRUCT(MemberNews, (), (progress, seconds_left, answers))

// The progress of an operation of any kind.
struct Progress : Identity, Position, Participants, Choices, StatusLine, Transcript {
  DriverLease lease;
  Trouble trouble;
  RollbackAttempt rollback;
  Ending ending;
  MemberNews news;
};

// What a member reports about one of its database users (POST /matriarch/logins). Passwords are given as their marks.
struct UserOfMember {
  Words sections, streams;
  std::string obstacle, next, stored;
  bool server_has_next = false;
};
BOOST_DESCRIBE_STRUCT(UserOfMember, (), (sections, streams, obstacle, next, stored, server_has_next))

// Secrets, and data that is too large for the store. Only the coordinator has them, so a new coordinator restarts the
// phases that use them.
struct Unwritten {
  std::string secret;  // a chosen password, that of a new embedded store, or that of an import's source
  Texts passwords;
  std::map<std::string, std::map<std::string, UserOfMember>> logins;
  std::string kept_mark;  // of the shared secret that all members are to use
  NewAuthority authority;
  Words repository_options;  // NAME=VALUE
  Texts environment;
  Options options;  // of the backup tool, or of the next store
  bool has_own_next_store = false;
  bool allow_plain_http = false;  // for the secrets of the next store
  bool file_has_secrets = true;   // the newest configuration file of the backup tool
  Options configuration_of_other_site;
  PrimaryFacts primary;
  Survey survey;
  Words lines;   // shown only by a command that is the coordinator
  Words events;  // for the event log of the coordinating agent
};

struct Operation : Progress {
  using Kind = std::variant<RollingRestart, Restore, MajorUpgrade, BackupRun, Rotation, StoreMove, Import, Renewal,
                            SiteMove, SiteFollow>;
  Kind kind;
  Unwritten unwritten;

  Operation() = default;
  explicit Operation(Kind of) : kind(std::move(of)) {}

  // The name of the command that starts the operation, such as "restore" or "store move".
  std::string name() const;
  // The command that rolls it back, such as "restore --rollback".
  std::string rollback_command() const;
  bool goes_back() const { return way == Way::kBack || way == Way::kBackToKept; }
  bool only_checks() const { return way == Way::kCheck || way == Way::kTurning; }
  Words all() const;
  Words standbys() const;
};

// Truncates a text to fit the record, and before any request that pgBackRest quotes, which may contain secrets.
std::string fit_for_record(std::string text);

}  // namespace matriarch::operations
