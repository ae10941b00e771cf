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

}  // namespace matriarch::model
