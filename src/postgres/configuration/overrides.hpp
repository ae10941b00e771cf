// What ALTER SYSTEM has set wins over postgresql.conf. A setting that Matriarch decides and relies on is therefore
// taken out of postgresql.auto.conf, on every member: on a standby it would take effect at the promotion.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "postgres/local_server.hpp"
#include "postgres/site.hpp"

namespace matriarch::postgres {

// The names of such settings in the text of postgresql.auto.conf, in lower case. None in a pause. `needs_feedback`:
// logical slots depend on hot_standby_feedback.
std::set<std::string> owned_settings_in(std::string_view auto_conf, const model::DynamicSettings& dynamic,
                                        bool needs_feedback);

// Removes them, reloads a running server, and maintains node().sync_names_overridden and sync_overrides_ended. Requires
// the turn of local.of_configuration, and a postgresql.conf that has our values.
asio::awaitable<Outcome> take_out_overrides(LocalServer& local, model::PostgresRole role);

// Calls take_out_overrides() whenever the file changes, for as long as that server runs.
asio::awaitable<void> watch_overrides(std::shared_ptr<LocalServer> local, ProcessId process);

}  // namespace matriarch::postgres
