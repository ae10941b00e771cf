// Keeps what node() says of the disks below data and WAL: how full they are, and whether they still write.
#pragma once

#include <memory>

#include "postgres/site.hpp"

namespace matriarch::postgres {

// Releases the ballast if the disk is full: a server may have filled it, and died, between two looks.
asio::awaitable<void> make_room_to_start(Site& site);

// As long as that postmaster runs.
asio::awaitable<void> watch_disk(std::shared_ptr<Site> site, ProcessId process);

}  // namespace matriarch::postgres
