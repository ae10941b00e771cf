// A long operation as a value: what was asked for, how far it is, and what the members have reported on the way.
#pragma once

#include <variant>

#include "operations/model/import_steps.hpp"
#include "operations/model/secret_steps.hpp"
#include "operations/model/site_steps.hpp"
#include "operations/model/upgrade_steps.hpp"

namespace matriarch::operations {

// The ways through a table. kCheck comes first and changes nothing; kForward does the work. kTurning asks the members
// whether there is a way back, and which: kBack undoes the work, and kBackToKept makes the standby that an upgrade has
// kept back the primary.
BOOST_DEFINE_ENUM_CLASS(Way, kCheck, kForward, kTurning, kBack, kBackToKept)

// A kind's table says what its phases do, and in which order.
BOOST_DEFINE_ENUM_CLASS(Phase, kCheck, kRoll, kPrepare, kPause, kCheckpoint, kPauseClients, kStop, kHold, kRestore,
                        kLook, kArchiver, kEndRecovery, kUpgrade, kUpgradeStandbys, kExchange, kReset, kStartPrimary,
                        kRestoreStandbys, kStartStandbys, kResumeClients, kArchive, kArchiveKept, kEmpty, kCopy, kEnrol,
                        kAnalyze, kExtensions, kClean, kBackup, kDecide, kEmptyKept, kCopyKept, kPrepareLate, kLate,
                        kUndo, kResume, kStart, kKeep, kConfigure, kSurvey, kJudge, kSchedule, kVerify, kOffer, kStore,
                        kAdopt, kAdd, kReserve, kReach, kCross, kDrop, kStay)

// kWaits: for a decision of the operator that is part of its plan. kStopped: by a failure, or by the operator.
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

// What a restore and the trial of a backup have in common: both recover data from the repository.
struct Recovering {
  Aim aim;
  std::string member;  // whose host it happens on
  std::string beyond;  // why the archive does not reach the target
};
BOOST_DESCRIBE_STRUCT(Recovering, (), (aim, member, beyond))

// A restore in the cluster's place or, if aim.directory is set, into that directory beside the cluster.
struct Restore : Recovering {
  std::string kept_in;
  Reached reached;
  Words warnings;
  bool has_moved_data = false, may_be_promoted = false;  // both are noted before a member is asked for it
  bool removes = false;                                  // it only removes what an earlier restore has made there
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
  // Each is set in the record before a member is asked to do it, so the way back knows what may have happened.
  bool store_is_reset = false, may_have_run = false, has_served = false, kept_is_given_up = false;
  // What the members report on the way back: whether the new server has run, and whether the old one still runs.
  bool has_run = false, never_ran = false, primary_runs = false;
  Words newest;  // who has the newest data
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
  // What the last look at the repository has found.
  std::string looked_at, occasion, doubt, unread;
  // While a backup is taken.
  bool takes = false;
  Words sources;  // the members that it can still be taken from; the first is tried
  Options lent;
  Taken taken;
  std::string mishap;  // why it has failed with the last source, or why the trial has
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
  Words taking_part;  // whoever has answered once
  Words fresh;        // the users whose rotation is this one
  Words obstacles, by_hand;
};
BOOST_DESCRIBE_STRUCT(Rotation, (),
                      (users, without, timeout_ms, allow_plain_http, has_chosen_password, taking_part, fresh, obstacles,
                       by_hand))

// All secrets that a removed host knows. How far an earlier one has come is read from the members' files.
struct Renewal : Rotation {
  bool only_finishes = false;  // it drops what an earlier one has left of the former authority and secret
  bool has_api_password = false, has_store_secret = false, has_console_password = false;
  bool store_has_authority = false;
  std::string authority;                // the mark of the newest; empty: the cluster has none of its own
  Words lost_poolers;                   // the roles of those that ran beside a member that is gone
  Words stores_behind, routers_behind;  // they lack the newest authority or secret
  Words unrenewed;
};
BOOST_DESCRIBE_STRUCT(Renewal, (Rotation),
                      (only_finishes, has_api_password, has_store_secret, has_console_password, store_has_authority,
                       authority, lost_poolers, stores_behind, routers_behind, unrenewed))

struct StoreMove {
  std::string from, to;  // the sections of the members' files
  std::string system_id;
  std::string readers;  // that the former store may have
  Words ours, by_hand;  // whose files are still to be changed: by their agents, or by the operator
  Words troubles;       // those that the operator has been told of already
  bool may_be_closed = false;
};
BOOST_DESCRIBE_STRUCT(StoreMove, (), (from, to, system_id, readers, ours, by_hand, troubles, may_be_closed))

// kCut leads to the side that is closed. kCallOff opens the other one again, after a cut has failed.
BOOST_DEFINE_ENUM_CLASS(ImportTask, kCopy, kFollow, kCut, kCallOff, kFinish)

struct Import : ImportPlan {
  ImportTask task = ImportTask::kCopy;
  Side open = Side::kSource;  // the only side that may be opened
  bool has_password = false;  // this cluster keeps it; before that, nothing is done to either side
  bool was_cut = false;
  bool must_turn = false;  // the replication still runs towards the open side
  bool without_source = false;
  int failures = 0;  // in this task
  Words obstacles;   // while it is checked
  // While it cuts.
  std::string proof, move_clients;
  Words without_standbys, copy_anew;
  bool may_have_moved = false;  // noted before the site's command runs
  int cuts_tried = 0;
  std::string no_cut;  // why the last one was refused or called off
  // For `status`: why the closed side does not follow, and that somebody has written there, and why both are closed.
  std::string stalled, strays, shut;
};
BOOST_DESCRIBE_STRUCT(Import, (ImportPlan),
                      (task, open, has_password, was_cut, must_turn, without_source, failures, obstacles, proof,
                       move_clients, without_standbys, copy_anew, may_have_moved, cuts_tried, no_cut, stalled, strays,
                       shut))

// The primary goes to the other site. The record is that of the site which gives it up.
struct SiteMove {
  bool may_lose_slots = false;
  std::uint32_t timeline = 0;
  model::Lsn written;          // before the stop
  std::int64_t term = 0;       // of the other site: it takes over with this one, or renounces by the next
  std::string via;             // the member there that is asked; empty: all are
  Words followers;             // its members that have to get the last checkpoint, the leader first
  std::int64_t closed_ms = 0;  // since 1970
  bool is_released = false;    // noted before the other site is told
  bool has_taken_over = false;
};
BOOST_DESCRIBE_STRUCT(SiteMove, (),
                      (may_lose_slots, timeline, written, term, via, followers, closed_ms, is_released, has_taken_over))

// This site follows the other one again, whatever that takes.
struct SiteFollow : UpgradeFacts {
  Addresses source;
  std::uint32_t timeline = 0;  // of the primary there
  Words without;               // members that are not asked what only they have
  bool had_primary = false;    // and has not followed since
  bool may_have_own_commits = false;
  ServerFacts system;  // of that primary, if it is another than this site's
};
BOOST_DESCRIBE_STRUCT(SiteFollow, (UpgradeFacts),
                      (source, timeline, without, had_primary, may_have_own_commits, system))

// A member's last answer to a request that changes something. Status 0: there was none.
struct Answered {
  unsigned status = 0;
  std::string text;
};
BOOST_DESCRIBE_STRUCT(Answered, (), (status, text))

// ---- What every operation has. A member's name is its key in the record (driver/record.cpp). ----

struct Identity {
  std::string id, actor;
  std::int64_t began = 0;       // in seconds since 1970; copies of the data that are kept are named after it
  std::int64_t resumed_ms = 0;  // when the operator last submitted, resumed, stopped or turned it; since 1970
};
BOOST_DESCRIBE_STRUCT(Identity, (), (id, actor, began, resumed_ms))

// Where it is in its table.
struct Position {
  State state = State::kRunning;
  Way way = Way::kCheck;
  std::optional<Phase> phase;      // nothing: before the first phase of its way
  std::string row;                 // empty: before the first row of its phase
  std::int64_t sequence = 0;       // counts the rows that were begun
  std::int64_t endings = 0;        // when it grows, the members end the steps that they have begun
  std::optional<Phase> turned_at;  // the phase at which it left the way forward, and would go forward again
};
BOOST_DESCRIBE_STRUCT(Position, (), (state, way, phase, row, sequence, endings, turned_at))

// Who takes part, and what has become of their servers.
struct Participants {
  std::string primary;
  bool without_primary = false;  // the cluster had none, and `primary` is the member that stands in for one
  Texts members;                 // the URL of each one's API; a rolling restart and a rotation note none
  Words late;                    // they were silent, and it was safe to leave their part for later
  Words unstarted;               // they did not stream in time, and it has gone on without waiting longer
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
  bool is_attached = false;  // the operator's command drives it, and no agent
};
BOOST_DESCRIBE_STRUCT(Choices, (), (finishes, accepts_loss, is_dry_run, is_attached))

// What `status` says of it.
struct StatusLine {
  std::string doing;    // shown in place of the phase's sentence
  std::string stopped;  // why it does not move, in one line; after its end, why it has failed
  Words missing;        // the members whose return it waits for, or the standbys whose failure has stopped it
  Texts offers;         // it only keeps things as they are, until one of these commands comes; with what each does
};
BOOST_DESCRIBE_STRUCT(StatusLine, (), (doing, stopped, missing, offers))

// What it has told the operator.
struct Transcript {
  std::int64_t said = 0;  // counts all lines, so that a reader can ask for those that it has not seen
  Words lines;            // only the last are kept

  // "{matriarch}" in a line stands for the way in which the reader calls the program.
  void say(const std::string& line);
  // The number of the first line that is kept. They count from 0.
  std::int64_t first_kept() const { return said - std::ssize(lines); }
  Words lines_from(std::int64_t number) const;
};
BOOST_DESCRIBE_STRUCT(Transcript, (), (said, lines))

// ---- What it has only in one state. Each of these is empty otherwise. ----

// Somebody drives it.
struct DriverLease {
  std::string driver;   // a member's name, or where a command runs
  std::string runner;   // the token of this driver and row: members run only the steps that come with it
  std::string beat_at;  // when the record was last written; this stays when the driver lets go
};
BOOST_DESCRIBE_STRUCT(DriverLease, (), (driver, runner, beat_at))

// Something has failed.
struct Trouble {
  std::string cause;    // the failure for which it goes back by itself; empty if the operator has asked for that
  std::string failure;  // the one with which it has stopped or ended
};
BOOST_DESCRIBE_STRUCT(Trouble, (), (cause, failure))

// It was to go back, for a failure or by --rollback. The operator's next request clears this.
struct RollbackAttempt {
  std::string refusal;         // why it cannot go back
  std::string stopped_before;  // why it was stopped when --rollback came; after a refusal it stops for that again
  bool needs_consent = false;  // it could go back if the operator accepted the losses that `refusal` names
};
BOOST_DESCRIBE_STRUCT(RollbackAttempt, (), (refusal, stopped_before, needs_consent))

// It has ended, or a row has already decided with which exit code it will.
struct Ending {
  int exit_code = 0;
  bool was_seen = false;  // the operator has been shown the end, so the record may be cleared away
};
BOOST_DESCRIBE_STRUCT(Ending, (), (exit_code, was_seen))

// Members work for it, or have answered it.
struct MemberNews {
  Texts progress;                 // of the step that each member runs now
  std::int64_t seconds_left = 0;  // an estimate; 0: not known
  std::map<std::string, Answered> answers;
};
BOOST_DESCRIBE_STRUCT(MemberNews, (), (progress, seconds_left, answers))

// How far an operation of any kind is.
struct Progress : Identity, Position, Participants, Choices, StatusLine, Transcript {
  DriverLease lease;
  Trouble trouble;
  RollbackAttempt rollback;
  Ending ending;
  MemberNews news;
};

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
  bool file_has_secrets = true;   // the newest of the backup tool
  Options configuration_of_other_site;
  PrimaryFacts primary;
  Survey survey;
  Words lines;   // only for the operator who drives
  Words events;  // for the history of the agent that drives
};

struct Operation : Progress {
  using Kind = std::variant<RollingRestart, Restore, MajorUpgrade, BackupRun, Rotation, StoreMove, Import, Renewal,
                            SiteMove, SiteFollow>;
  Kind kind;
  Unwritten unwritten;

  Operation() = default;
  explicit Operation(Kind of) : kind(std::move(of)) {}

  // The name of the command that begins it, as "restore" or "store move".
  std::string name() const;
  // The command that takes it back, as "restore --rollback".
  std::string rollback_command() const;
  bool goes_back() const { return way == Way::kBack || way == Way::kBackToKept; }
  bool only_checks() const { return way == Way::kCheck || way == Way::kTurning; }
  Words all() const;
  Words standbys() const;
};

// Cuts a text to a length that suits the record, and before what pgBackRest quotes of a request, which may be secret.
std::string fit_for_record(std::string text);

}  // namespace matriarch::operations
