// Replication slots: made, advanced and dropped so that any member may lead next.
#pragma once

#include "postgres/site.hpp"

namespace matriarch::postgres {

asio::awaitable<Outcome> sync_slots(std::shared_ptr<Site> site, std::shared_ptr<const model::Cluster> view);

}  // namespace matriarch::postgres
