// What ALTER SYSTEM has set wins over postgresql.conf. Where the setting is ours (formats/owned_settings) it is taken
// out, on every member: on a standby it would come alive at the promotion.
#pragma once

#include "postgres/site.hpp"

namespace matriarch::postgres {

// Has a running server reload, and keeps node().sync_names_overridden and sync_overrides_ended true.
// Requires the turn of site.of_configuration, and a postgresql.conf that has our values.
asio::awaitable<Outcome> take_out_overrides(Site& site, model::PostgresRole role);

// Does so whenever the file changes, for as long as that server runs.
asio::awaitable<void> watch_overrides(std::shared_ptr<Site> site, ProcessId process);

}  // namespace matriarch::postgres
