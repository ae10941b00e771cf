#include "model/fitness.hpp"

#include <algorithm>

namespace matriarch::model {

using enum TroubleKind;

Fitness fitness_of(TroubleKind kind) {
  switch (kind) {
    // Such a server is judged by its state and its position.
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
    case kSettingRefused:  // a promotion needs no restart
      return Fitness::kFit;
    case kDiskUnknown:
    case kDiskHangs:
    case kFilesUnusable:
    case kTablespaceMissing:
    case kSharedMemoryFull:
    case kConfigDiskFull:
    case kReadOnly:  // perhaps on purpose
      return Fitness::kImpaired;
    case kDiskFull:
    case kNoInodes:
    case kDiskFails:
    case kTablespaceFull:
    case kSharedMemoryLost:
    case kHealthCommand:
    case kReplayStands:
    case kDatabaseClosed:
    case kCannotFork:
      return Fitness::kUnfit;
    case kDiskStalled:
      return Fitness::kStalled;
  }
  return Fitness::kFit;
}

Fitness fitness_of(const Troubles& troubles) {
  Fitness worst = Fitness::kFit;
  for (const Trouble& one : troubles) worst = std::max(worst, fitness_of(one.kind));
  return worst;
}

Troubles handicaps_of(const Troubles& troubles, const Troubles& borne) {
  Troubles some = troubles;
  std::erase_if(
      some, [&](const Trouble& one) { return fitness_of(one.kind) == Fitness::kFit || has_trouble(borne, one.kind); });
  return some;
}

Troubles bearable_of(const Troubles& troubles) {
  Troubles some = troubles;
  std::erase_if(some, [](const Trouble& one) { return !has_trouble(all_bearable(), one.kind); });
  return some;
}

Troubles all_bearable() {
  return {
      {kTablespaceFull, {}}, {kSharedMemoryFull, {}}, {kConfigDiskFull, {}}, {kDatabaseClosed, {}}, {kReadOnly, {}}};
}

}  // namespace matriarch::model
