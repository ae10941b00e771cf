// Keeps what node() says of the disks below data and WAL: how full they are, whether they still write, and
// whether the server can use its files there.
#pragma once

#include <memory>

#include "postgres/site.hpp"

namespace matriarch::postgres {

// Before WAL is replayed. Releases the ballast if the disk is full: a server may have filled it, and died, between two
// looks. Fails while a tablespace with tables is missing.
asio::awaitable<Outcome> prepare_disks(Site& site);

// As long as that postmaster runs.
asio::awaitable<void> watch_disk(std::shared_ptr<Site> site, ProcessId process);

// For a stop or a restart, which go on working with files when the postmaster has ended. As long as the result is kept.
[[nodiscard]] std::shared_ptr<void> watch_disk_without_server(const std::shared_ptr<Site>& site);

}  // namespace matriarch::postgres
