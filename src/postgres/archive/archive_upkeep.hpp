// Keeps the WAL archive free of gaps, whichever member is the primary (docs/wal-archiving.md).
//
// The primary finds out how far the archive is complete. Every member keeps its WAL from there on, and a new primary
// archives what the old one had not. The agent calls archive_command itself: a file that is marked for the server's
// archiver would block the archiver forever if the command refuses files that are already archived.
#pragma once

#include <optional>

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

// Updates node().archive, and archives the backlog in the background. Returns the position from which
// model::kArchiveSlot is to keep WAL. 0: leave the slot where it is. Nothing: the slot is not to exist. `other_slots`:
// how many other slots this node needs.
asio::awaitable<std::optional<model::Lsn>> keep_up_archive(std::shared_ptr<LocalServer> local,
                                                           std::shared_ptr<const model::Cluster> view,
                                                           std::size_t other_slots);

}  // namespace matriarch::postgres
