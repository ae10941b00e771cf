#include "model/trouble.hpp"

#include <algorithm>
#include <iterator>

namespace matriarch::model {

Topic topic_of(TroubleKind kind) {
  using enum TroubleKind;
  switch (kind) {
    case kUnknown:
    case kEnded:
    case kManualWork:
    case kNotLetIn:
    case kNoDatabase:
    case kNoFreeConnection:
    case kStopWaits:
    case kRewindStalls:
    case kRewindFailed:
    case kCopyStalls:
    case kCopyFailed:
    case kForked:
    case kUpstreamSilent:
    case kUpstreamRejects:
    case kReceivesNothing:
      return Topic::kServer;
    case kDiskUnknown:
    case kDiskFull:
    case kNoInodes:
    case kDiskFails:
    case kDiskHangs:
    case kDiskStalled:
    case kFilesUnusable:
    case kTablespaceFull:
    case kTablespaceMissing:
    case kSharedMemoryFull:
    case kSharedMemoryLost:
    case kConfigDiskFull:
      return Topic::kDisks;
    case kSettingRefused:
      return Topic::kNextStart;
    case kHealthCommand:
      return Topic::kHealthCommand;
    case kReplayStands:
      return Topic::kReplay;
    case kDatabaseClosed:
      return Topic::kDatabases;
    case kCannotFork:
      return Topic::kProcesses;
    case kReadOnly:
      return Topic::kDefaults;
  }
  return Topic::kServer;
}

bool has_trouble(const Troubles& troubles, TroubleKind kind) {
  return std::ranges::find(troubles, kind, &Trouble::kind) != troubles.end();
}

Troubles troubles_of(const Troubles& troubles, Topic topic) {
  Troubles some;
  std::ranges::copy_if(troubles, std::back_inserter(some),
                       [&](const Trouble& one) { return topic_of(one.kind) == topic; });
  return some;
}

void replace_troubles(Troubles& troubles, Topic topic, Troubles found) {
  std::erase_if(troubles, [&](const Trouble& one) { return topic_of(one.kind) == topic; });
  std::erase_if(found, [](const Trouble& one) { return one.says.empty(); });
  std::ranges::move(found, std::back_inserter(troubles));
  std::ranges::stable_sort(troubles, {}, &Trouble::kind);
}

std::string to_text(const Troubles& troubles) {
  std::string text;
  for (const Trouble& one : troubles) text += (text.empty() ? "" : "; ") + one.says;
  return text;
}

std::string to_text(const Troubles& troubles, Topic topic) {
  return to_text(troubles_of(troubles, topic));
}

}  // namespace matriarch::model
