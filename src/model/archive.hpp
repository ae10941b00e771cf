// The site's archive of WAL, as far as rules need to know it (docs/backups.md).
#pragma once

#include <optional>
#include <string>

#include "model/lsn.hpp"
#include "model/time.hpp"

namespace matriarch::model {

// How long a standby that was told to reconnect does without its archive, and tries its upstream ten times a second.
inline constexpr Milliseconds kReconnectFor{3'000};

// How long a promotion reads WAL from the archive.
struct ArchiveReading {
  Milliseconds patience{0};           // for each file; 0: nothing is needed from it
  std::optional<Milliseconds> limit;  // for all of them; nothing: as long as files come
  bool operator==(const ArchiveReading&) const = default;
};

// The archive is a consumer of WAL like any other: every member keeps what it still needs by a physical slot of this
// name, whose position the leader publishes in /status.
inline constexpr const char* kArchiveSlot = "matriarch_archive";

struct ArchiveState {
  bool is_off = false;        // the server was asked, and does not archive
  Lsn complete_to;            // of the leader: all WAL before this is archived; 0: not known yet
  bool has_the_rest = false;  // of the leader: it has what is not, and archives it; no earlier primary has to
  std::string trouble;        // with the next step; empty: none
  bool operator==(const ArchiveState&) const = default;
};

}  // namespace matriarch::model
