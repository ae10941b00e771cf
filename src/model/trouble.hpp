// The faults that a member knows it has. Programs use the kind, which is set where the fault is found; the sentence is
// for people.
#pragma once

#include <boost/describe.hpp>
#include <string>
#include <vector>

namespace matriarch::model {

// The names of these kinds are sent between members. kUnknown stands for a fault without a kind, or with a kind that
// this version lacks.
enum class TroubleKind {
  kUnknown,
  // Why the server does not run, or receives no WAL.
  kEnded,
  kManualWork,
  kNotLetIn,    // the agent cannot log in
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
  kDiskStalled,  // it has hung, or its files were unusable, for matriarch.health.storage_stall_after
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

// Each topic has one watcher, which replaces only its own earlier findings. So no fault hides another.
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
// REQUIRES: `found` belongs to that topic. A fault without a text is left out.
void replace_troubles(Troubles& troubles, Topic topic, Troubles found);

// The sentences, on one line. Empty: there is no fault.
std::string to_text(const Troubles& troubles);
std::string to_text(const Troubles& troubles, Topic topic);

}  // namespace matriarch::model
