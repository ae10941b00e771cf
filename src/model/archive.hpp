// The user's WAL archive, as far as the rules need to know it (docs/backups.md).
#pragma once

#include <optional>
#include <string>

#include "model/lsn.hpp"
#include "model/time.hpp"

namespace matriarch::model {

// How long a standby that was told to reconnect skips its archive, and tries its upstream ten times a second.
inline constexpr Milliseconds kReconnectFor{3'000};

// How long a promotion reads WAL from the archive.
struct ArchiveReading {
  Milliseconds patience{0};           // the timeout for each file; 0: the archive is not needed
  std::optional<Milliseconds> limit;  // for all files; nothing: as long as files arrive
  bool operator==(const ArchiveReading&) const = default;
};

// The archive is a consumer of WAL like any other: every member retains the WAL that the archive still needs through a
// physical slot of this name, whose position the leader publishes in /status.
inline constexpr const char* kArchiveSlot = "matriarch_archive";

struct ArchiveState {
  bool is_off = false;        // the server was asked, and does not archive
  Lsn complete_to;            // on the leader: all WAL before this is archived; 0: not known yet
  bool has_the_rest = false;  // on the leader: it has all unarchived WAL, so no former primary must archive
  std::string trouble;        // the fault, with the next step; empty: none
  bool operator==(const ArchiveState&) const = default;
};

}  // namespace matriarch::model
