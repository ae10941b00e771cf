// An archive without gaps, whichever member leads (docs/wal-archiving.md).
//
// The leader finds out how far the archive is complete. Every member keeps its WAL from there on, and a new primary
// sends what the old one had not. It calls archive_command itself: a file that is marked for the server's archiver
// blocks it for good if the command refuses what is there already.
#pragma once

#include <optional>

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

// Brings node().archive up to date, and sends what is owed in the background. Returns the position from which
// model::kArchiveSlot is to keep WAL. 0: leave the slot where it is. Nothing: there is to be no such slot.
// `other_slots`: how many slots this node needs beside that one.
asio::awaitable<std::optional<model::Lsn>> keep_up_archive(std::shared_ptr<LocalServer> local,
                                                           std::shared_ptr<const model::Cluster> view,
                                                           std::size_t other_slots);

}  // namespace matriarch::postgres
