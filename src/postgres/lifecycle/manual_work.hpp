// Manual restores and upgrades: the agent neither starts such data, nor adopts the server that works on it.
#pragma once

#include "postgres/lifecycle/postmaster.hpp"
#include "postgres/local_server.hpp"

namespace matriarch::postgres {

// Sets node().manual_work and the complaint. For data without a server of ours; `found` is whatever runs there
// nevertheless.
asio::awaitable<void> look_for_manual_work(LocalServer& local, Found found);

// Called before a start. Fails if the start would undo such work. Otherwise logs which of the user's recovery settings
// the start removes.
asio::awaitable<Outcome> spare_manual_work(LocalServer& local, Found found, bool has_upstream);

}  // namespace matriarch::postgres
