// pg_basebackup fills tablespaces first and links them last. What an unfinished copy leaves there cannot be found from
// its data directory, and the next copy refuses a place that is not empty.
#pragma once

#include "postgres/site.hpp"

namespace matriarch::postgres {

// The directories that a copy from `source` will make for tablespaces ("LOCATION/PG_15_202209061") and that do not
// exist yet. None if the source does not tell.
asio::awaitable<std::vector<std::string>> tablespaces_to_be_made(Site& site, const ports::Source& source);

}  // namespace matriarch::postgres
