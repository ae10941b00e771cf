// Maintains what node() says about the file systems that the server writes to: how full they are, whether writes still
// succeed, and whether the server can use its files there.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "postgres/files/file_system.hpp"
#include "postgres/local_server.hpp"
#include "postgres/site.hpp"
#include "system/error.hpp"

namespace matriarch::postgres {

// A file in pg_wal that only reserves disk space. It is released when the disk is full, so that the server can still
// recover, write a checkpoint and remove old WAL.
enum class Ballast { kNone, kCarried, kReleased };

// Releases the ballast when less than kLeastFreeBytes are free. Creates it when that much plus its size would still be
// free afterwards. `free`: the free bytes on the disk of `wal_directory`. A `size` of 0 removes it. May wait for the
// disk.
system::SystemResult<Ballast> trim_ballast(const std::string& wal_directory, std::uint64_t size, std::uint64_t free);

// Called before WAL is replayed. Releases the ballast if the disk is full: a server may have filled it, and died,
// between two checks. Fails while a tablespace with tables is missing.
asio::awaitable<Outcome> prepare_disks(LocalServer& local);

// Checks the disks periodically, as long as that postmaster runs.
asio::awaitable<void> watch_disk(std::shared_ptr<LocalServer> local, ProcessId process);

// The same for a stop or a restart, which still work with files after the postmaster has exited. Lasts as long as the
// result is kept.
[[nodiscard]] std::shared_ptr<void> watch_disk_without_server(const std::shared_ptr<LocalServer>& local);

}  // namespace matriarch::postgres
