// What a member knows against itself. Programs go by the kind, which is set where the trouble is found; the sentence is
// for people.
#pragma once

#include <boost/describe.hpp>
#include <string>
#include <vector>

namespace matriarch::model {

// Their names are on the wire. The first is that of a member which sends no kind, or one that this version lacks.
enum class TroubleKind {
  kUnknown,
  // Why the server does not run, or receives no WAL.
  kEnded,
  kManualWork,
  kNotLetIn,    // the agent
  kNoDatabase,  // the one that the agent connects to
  kNoFreeConnection,
  kStopWaits,
  kRewindStalls,
  kRewindFailed,
  kCopyStalls,
  kCopyFailed,
  kForked,  // it has replayed beyond the beginning of its leader's timeline
  kUpstreamSilent,
  kUpstreamRejects,  // by pg_hba
  kReceivesNothing,  // for another reason
  // Of a file system that the server writes to.
  kDiskUnknown,
  kDiskFull,
  kNoInodes,
  kDiskFails,
  kDiskHangs,
  kDiskStalled,  // it has hung, or its files were of no use, for matriarch.health.storage_stall_after
  kFilesUnusable,
  kTablespaceFull,
  kTablespaceMissing,
  kSharedMemoryFull,
  kSharedMemoryLost,
  kConfigDiskFull,  // but the configuration files can still be replaced
  // Each is a topic of its own.
  kSettingRefused,
  kHealthCommand,
  kReplayStands,
  kDatabaseClosed,
  kCannotFork,
  kReadOnly,  // by default_transaction_read_only in the server's files
};
BOOST_DESCRIBE_ENUM(TroubleKind, kUnknown, kEnded, kManualWork, kNotLetIn, kNoFreeConnection, kStopWaits, kRewindStalls,
                    kRewindFailed, kCopyStalls, kCopyFailed, kForked, kUpstreamSilent, kUpstreamRejects,
                    kReceivesNothing, kDiskUnknown, kDiskFull, kNoInodes, kDiskFails, kDiskHangs, kDiskStalled,
                    kFilesUnusable, kTablespaceFull, kTablespaceMissing, kSharedMemoryFull, kSharedMemoryLost,
                    kSettingRefused, kHealthCommand, kReplayStands, kDatabaseClosed, kCannotFork, kReadOnly,
                    kNoDatabase, kConfigDiskFull)

// Each has one watcher, which replaces what it has found before. So no trouble hides another.
enum class Topic { kServer, kDisks, kNextStart, kHealthCommand, kReplay, kDatabases, kProcesses, kDefaults };
Topic topic_of(TroubleKind kind);

struct Trouble {
  TroubleKind kind = TroubleKind::kUnknown;
  std::string says;
  bool operator==(const Trouble&) const = default;
};
BOOST_DESCRIBE_STRUCT(Trouble, (), (kind, says))
using Troubles = std::vector<Trouble>;

bool has_trouble(const Troubles& troubles, TroubleKind kind);
Troubles troubles_of(const Troubles& troubles, Topic topic);
// REQUIRES: `found` is of that topic. One that says nothing is left out.
void replace_troubles(Troubles& troubles, Topic topic, Troubles found);

// The sentences, in one line. Empty: there is no trouble.
std::string to_text(const Troubles& troubles);
std::string to_text(const Troubles& troubles, Topic topic);

}  // namespace matriarch::model
