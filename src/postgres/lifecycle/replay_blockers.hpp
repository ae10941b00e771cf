// The sessions that hold up a standby's replay (PostgreSQL manual, "Handling Query Conflicts"). PostgreSQL ends them
// only after max_standby_streaming_delay, also in a promotion, and reads no new value of it while it waits.
#pragma once

#include "postgres/site.hpp"

namespace matriarch::postgres {

// Into node().replay_blockers.
asio::awaitable<void> learn_replay_blockers(Site& site, Deadline deadline);

// As ports::Postgres::free_replay.
void free_replay(const std::shared_ptr<Site>& site, std::string reason);

}  // namespace matriarch::postgres
