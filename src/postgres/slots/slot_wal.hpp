// WAL that a copied replication slot needs: its consumer may be behind the moment from which this standby's data was
// copied.
#pragma once

#include "postgres/connection/connection.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

// Fetches what the leader keeps from there on and this standby never had, beside pg_wal's own files. A failure leaves
// nothing.
asio::awaitable<Outcome> fetch_older_wal(Site& site, Connection& leader, model::Lsn from);
// While the server is down: a running one would remove them again before it knows the slot.
FileResult put_older_wal_in_place(const std::string& data_directory);

}  // namespace matriarch::postgres
