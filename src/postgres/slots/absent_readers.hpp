// A member for reading holds back vacuum by the xmin of its slot, and bounds that itself. While it does not stream,
// nobody would.
#pragma once

#include "postgres/site.hpp"

namespace matriarch::postgres {

// Takes the xmin from their idle slots, which keep their WAL. A report that has gone on meanwhile is not cancelled
// for that: replay waits for it.
asio::awaitable<void> free_vacuum_of_absent_readers(Site& site);

}  // namespace matriarch::postgres
