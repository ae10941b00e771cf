// Restores and upgrades by hand: the agent neither starts such data, nor adopts the server that works on it.
#pragma once

#include "postgres/lifecycle/postmaster.hpp"
#include "postgres/local_server.hpp"

namespace matriarch::postgres {

// Sets node().manual_work and the complaint. For data without a server of ours; `found` is what runs there all the
// same.
asio::awaitable<void> look_for_manual_work(LocalServer& local, Found found);

// Before a start. Fails where it would undo such work; else logs which recovery settings of others it removes.
asio::awaitable<Outcome> spare_manual_work(LocalServer& local, Found found, bool has_upstream);

}  // namespace matriarch::postgres
